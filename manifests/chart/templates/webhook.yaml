{{- if include "sigil.hasMesh" . }}
{{- $mesh := .Values.mesh }}{{ $settings := .Values.registration.settings }}
{{- $image := deepCopy .Values.server.image }}
{{- with $mesh.webhook.imageTag }}{{ $image = set (unset $image "digest") "tag" . }}{{ end }}
{{- $webhook := merge (dict "image" $image) $mesh.webhook }}
# Injects sidecars: docs/mesh.md. The webhook writes caBundle itself.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata:
  name: sigil-webhook
  {{- include "sigil.labels" . | nindent 2 }}
  annotations:
    # Otherwise AKS rewrites namespaceSelector, and Helm's next upgrade conflicts with it.
    admissions.enforcer/disabled: 'true'
webhooks:
  - name: inject.mesh.sigil
    admissionReviewVersions: [v1]
    sideEffects: None
    failurePolicy: Fail
    # The probes of containers that later webhooks add need the sidecar too.
    reinvocationPolicy: IfNeeded
    clientConfig:
      service: { name: sigil-webhook, namespace: {{ quote .Release.Namespace }}, path: /inject, port: 443 }
    rules:
      - { operations: [CREATE], apiGroups: [''], apiVersions: [v1], resources: [pods], scope: Namespaced }
    namespaceSelector:
      matchExpressions:
        - { key: sigil/mesh, operator: Exists }
        - { key: sigil/mesh, operator: NotIn, values: [disabled] }
        - key: kubernetes.io/metadata.name
          operator: NotIn
          values: [kube-system, kube-public, kube-node-lease, {{ quote .Release.Namespace }}]
    objectSelector:
      matchExpressions:
        - { key: sigil/mesh, operator: NotIn, values: [disabled] }
    matchConditions:
      - { name: no-system-namespace, expression: "!request.namespace.matches('^kube-|^openshift(-|$)')" }
---
# The API server never calls the webhook for these namespaces, so it warns whoever labels one. It refuses nothing.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: sigil-mesh-label
  {{- include "sigil.labels" . | nindent 2 }}
spec:
  failurePolicy: Ignore
  matchConstraints:
    resourceRules:
      - { apiGroups: [''], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [namespaces] }
  matchConditions:
    - name: has-the-label
      expression: >-
        has(object.metadata.labels) && 'sigil/mesh' in object.metadata.labels &&
        object.metadata.labels['sigil/mesh'] != 'disabled'
  validations:
    - expression: "!object.metadata.name.matches('^kube-|^openshift(-|$)') && object.metadata.name != '{{ .Release.Namespace }}'"
      message: the label sigil/mesh has no effect here, because system namespaces and that of Sigil get no sidecars
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: sigil-mesh-label
  {{- include "sigil.labels" . | nindent 2 }}
spec:
  policyName: sigil-mesh-label
  validationActions: [Warn]
---
# The webhook puts its CA here. It may not create secrets: that would give it the token of any account of the namespace.
apiVersion: v1
kind: Secret
metadata:
  name: sigil-webhook
  {{- include "sigil.namespaced" . | nindent 2 }}
---
apiVersion: v1
kind: Service
metadata:
  name: sigil-webhook
  {{- include "sigil.namespaced" . | nindent 2 }}
spec:
  selector: { app.kubernetes.io/name: sigil-webhook }
  ports:
    - { port: 443, targetPort: https }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: sigil-webhook
  {{- include "sigil.namespaced" . | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: sigil-webhook }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: sigil-webhook
  {{- include "sigil.namespaced" . | nindent 2 }}
spec:
  replicas: {{ $webhook.replicas }}
  strategy:
    rollingUpdate: { maxUnavailable: {{ $webhook.hostNetwork | ternary 1 0 }} }
  selector:
    matchLabels: { app.kubernetes.io/name: sigil-webhook }
  template:
    metadata:
      {{- include "sigil.podMetadata" (list . $webhook "sigil-webhook" (dict "checksum/config" (include "sigil.sharedSettings" . | sha256sum))) | nindent 6 }}
    spec:
      serviceAccountName: sigil-webhook
      {{- if $webhook.hostNetwork }}
      hostNetwork: true
      {{- end }}
      {{- include "sigil.pod" (list . $webhook) | nindent 6 }}
      containers:
        - name: sigil-webhook
          {{- include "sigil.container" (list . $webhook) | nindent 10 }}
          command: [sigil-server, webhook, run]
          args:
            - -trustDomain=$(TRUST_DOMAIN)
            - -cluster=$(CLUSTER_NAME)
            - -namespace={{ .Release.Namespace }}
            - -port={{ $webhook.port }}
            - -proxyImage={{ include "sigil.image" (list . $mesh.proxy.image) }}
            - -redirectImage={{ include "sigil.image" (list . .Values.agent.image) }}
            {{- range .Values.image.pullSecrets }}
            - {{ print "-pullSecret=" . | quote }}
            {{- end }}
            - -rules={{ empty (include "sigil.hasCni" .) | ternary "init" ($mesh.cni.always | ternary "cni" "auto") }}
            {{- if not (dig "service_accounts" true $settings) }}
            - -accountIDTemplate=
            {{- else if $settings.account_id_template }}
            - {{ print "-accountIDTemplate=" $settings.account_id_template | quote }}
            {{- end }}
            {{- with $mesh.apis }}
            - {{ print "-apis=" (toRawJson .) | replace "$" "$$" | toRawJson }}
            {{- end }}
            {{- with $settings.cluster_domain }}
            - {{ print "-clusterDomain=" . | quote }}
            {{- end }}
          envFrom:
            - configMapRef: { name: sigil-settings }
          ports:
            - { name: https, containerPort: {{ $webhook.port }} }
          readinessProbe:
            httpGet: { path: /ready, port: https, scheme: HTTPS }
            periodSeconds: 3
            timeoutSeconds: 3
{{- if .Values.networkPolicy.enabled }}
---
# No selector can name the API server.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: sigil-webhook
  {{- include "sigil.namespaced" . | nindent 2 }}
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/name: sigil-webhook }
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: https }]
{{- end }}
{{- end }}
