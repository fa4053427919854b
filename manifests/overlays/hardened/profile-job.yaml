# Generated from manifests/chart by `npm run generate:manifests`.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: sigil-profile
  namespace: 'sigil'
  labels:
    app.kubernetes.io/part-of: sigil
---
# One pod, and in it what the policy sigil-profile-commands lets pass.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: sigil-profile
  namespace: 'sigil'
  labels:
    app.kubernetes.io/part-of: sigil
rules:
  - apiGroups: ['']
    resources: [pods]
    resourceNames: [sigil-server-0]
    verbs: [get]
  # kubectl asks with a GET; from Kubernetes 1.35 on that needs "create" as well, before 1.35 it is all that is asked for.
  - apiGroups: ['']
    resources: [pods/exec]
    resourceNames: [sigil-server-0]
    verbs: [create, get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: sigil-profile
  namespace: 'sigil'
  labels:
    app.kubernetes.io/part-of: sigil
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: sigil-profile }
subjects:
  - { kind: ServiceAccount, name: sigil-profile, namespace: 'sigil' }
---
# Makes the profile "agents" unless it is there, waits for the agents, and shows what it would be bound to: `kubectl -n sigil logs
# job/sigil-profile`. It binds nothing; docs/enrollment.md says how it may. No agent is enrolled yet, so nobody could give it an
# X509-SVID: it runs the command in the server's pod, where the admin socket is, as people do.
apiVersion: batch/v1
kind: Job
metadata:
  name: sigil-profile
  namespace: 'sigil'
  labels:
    app.kubernetes.io/part-of: sigil
spec:
  backoffLimit: 10
  ttlSecondsAfterFinished: 86400
  template:
    metadata:
      labels:
        app.kubernetes.io/name: sigil-profile
    spec:
      serviceAccountName: sigil-profile
      restartPolicy: OnFailure
      securityContext:
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: kubectl
          image: kubectl
          resources:
            limits:
              memory: 128Mi
            requests:
              cpu: 10m
              memory: 32Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            readOnlyRootFilesystem: true
          args:
            - exec
            - --namespace=sigil
            - --container=sigil-server
            - sigil-server-0
            - --
            - sigil-server
            - enrollment
            - profile
            - prepare
            - -name=agents
            - -assert=hostPID=true
            - -assert=hostNetwork=false
            - -wait=10m
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: sigil-profile-commands
  labels:
    app.kubernetes.io/part-of: sigil
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - { apiGroups: [''], apiVersions: [v1], operations: [CONNECT], resources: [pods/exec] }
  matchConditions:
    - name: by-the-profile-job
      expression: request.userInfo.username == 'system:serviceaccount:sigil:sigil-profile'
  validations:
    - expression: >-
        has(object.container) && object.container == 'sigil-server' && !(has(object.stdin) && object.stdin) &&
        object.command.size() > 3 && object.command[0] == 'sigil-server' && object.command[1] == 'enrollment' && object.command[2]
        == 'profile' && object.command[3] == 'prepare'
      message: the service account sigil-profile runs `sigil-server enrollment profile prepare` and nothing else
    - expression: "!object.command.exists(word, word.matches('^--?bindDigest'))"
      message: what a profile is bound to is for a person to say, unless this policy was changed
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: sigil-profile-commands
  labels:
    app.kubernetes.io/part-of: sigil
spec:
  policyName: sigil-profile-commands
  validationActions: [Deny]
