/** A field of a Go struct: its name in JSON, and its type in Go's notation. */
interface GoField {
  readonly json: string;
  readonly type: string;
}

/**
 * The structs of k8s.io/api that templates read most, in Go's order. Each field is `Name`, for a
 * string, or `Name:type`. JSON leaves out zero values and hides pointers, so the types must be known.
 * `Other` is a struct that is not listed: a template can read the fields of it that are set.
 */
const declarations = {
  ObjectMeta: `Name GenerateName Namespace SelfLink UID ResourceVersion Generation:int
    CreationTimestamp:Time DeletionTimestamp:*Time DeletionGracePeriodSeconds:*int Labels:map
    Annotations:map OwnerReferences:[]OwnerReference Finalizers:[]string`,
  OwnerReference: 'APIVersion Kind Name UID Controller:*bool BlockOwnerDeletion:*bool',
  NodeSpec: 'PodCIDR PodCIDRs:[]string ProviderID Unschedulable:bool Taints:[]Taint',
  Taint: 'Key Value Effect TimeAdded:*Time',
  PodSpec: `Volumes:[]Other InitContainers:[]Container Containers:[]Container
    EphemeralContainers:[]Container RestartPolicy TerminationGracePeriodSeconds:*int
    ActiveDeadlineSeconds:*int DNSPolicy NodeSelector:map ServiceAccountName DeprecatedServiceAccount
    AutomountServiceAccountToken:*bool NodeName HostNetwork:bool HostPID:bool HostIPC:bool
    ShareProcessNamespace:*bool SecurityContext:*PodSecurityContext ImagePullSecrets:[]Other Hostname
    Subdomain Affinity:*Other SchedulerName Tolerations:[]Toleration HostAliases:[]Other
    PriorityClassName Priority:*int DNSConfig:*Other ReadinessGates:[]Other RuntimeClassName:*string
    EnableServiceLinks:*bool PreemptionPolicy:*string Overhead:ResourceList
    TopologySpreadConstraints:[]Other SetHostnameAsFQDN:*bool OS:*Other HostUsers:*bool
    SchedulingGates:[]Other ResourceClaims:[]Other Resources:*Resources HostnameOverride:*string`,
  PodSecurityContext: `SELinuxOptions:*Other WindowsOptions:*Other RunAsUser:*int RunAsGroup:*int
    RunAsNonRoot:*bool SupplementalGroups:[]int FSGroup:*int Sysctls:[]Other SeccompProfile:*Other`,
  Toleration: 'Key Operator Value Effect TolerationSeconds:*int',
  Container: `Name Image Command:[]string Args:[]string WorkingDir Ports:[]ContainerPort
    EnvFrom:[]Other Env:[]EnvVar Resources:Resources RestartPolicy:*string VolumeMounts:[]Other
    LivenessProbe:*Other ReadinessProbe:*Other StartupProbe:*Other Lifecycle:*Other
    TerminationMessagePath TerminationMessagePolicy ImagePullPolicy SecurityContext:*Other
    Stdin:bool StdinOnce:bool TTY:bool`,
  ContainerPort: 'Name HostPort:int ContainerPort:int Protocol HostIP',
  EnvVar: 'Name Value ValueFrom:*Other',
  Resources: 'Limits:ResourceList Requests:ResourceList',
};

/** The structs whose printed form does not depend on memory addresses or the version of Kubernetes. */
export const printableTypes: ReadonlySet<string> = new Set(['Taint', 'ContainerPort', 'EnvVar']);

export const goTypes: ReadonlyMap<string, ReadonlyMap<string, GoField>> = new Map(
  Object.entries(declarations).map(([name, fields]) => [
    name,
    new Map(fields.split(/\s+/).map(parseField)),
  ]),
);

/** ObjectMeta has a getter for each field: `GetName` reads `Name`. */
export function findField(type: string, name: string): GoField | undefined {
  return goTypes.get(type)?.get(type === 'ObjectMeta' ? name.replace(/^Get/, '') : name);
}

/** `DNSPolicy` is `dnsPolicy` in JSON, and `UID` is `uid`. */
export function jsonName(name: string): string {
  if (name === 'DeprecatedServiceAccount') return 'serviceAccount';
  return name.replace(/^([A-Z]+(?![a-z])|[A-Z])/, (start) => start.toLowerCase());
}

function parseField(text: string): [string, GoField] {
  const [name = '', type = 'string'] = text.split(':');
  return [name, { json: jsonName(name), type }];
}
