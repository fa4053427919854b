/** The network of the lab: this process is the node, and each pod is a network namespace with a Service. */
import assert from 'node:assert/strict';
import { execFileSync, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { networkInterfaces } from 'node:os';
import { createInterface } from 'node:readline';

export interface LabPod {
  readonly address: string;
  readonly address6: string;
  /** The ClusterIPs that route to it. */
  readonly service: string;
  readonly service6: string;
  readonly netns: string;
  spawn(...command: readonly string[]): ChildProcessWithoutNullStreams;
  /** Runs a shell script in the pod's network namespace, and returns its output. */
  shell(script: string): string;
}

/** Makes this network namespace route between pods. Throws unless the namespace is empty. */
export function setUpNode(): void {
  assert.deepEqual(networkInterfaces(), {}, 'run this under scripts/mesh-lab.sh');
  // Pods are routed through the node. As with kube-proxy, only a pod that reaches itself is masqueraded.
  shell(`ip link set lo up; ip address add 10.211.0.1/32 dev lo; ip address add fd00:211::1/128 dev lo
      cd /proc/sys/net; echo 1 >ipv4/ip_forward; echo 1 >ipv6/conf/all/forwarding; echo 0 >ipv6/conf/default/accept_dad
      nft 'table inet proxy {
        chain pre { type nat hook prerouting priority -100; }
        chain post { type nat hook postrouting priority 100; }
      }'`);
}

/** Connects the network namespace of `pid` to the node. `number` ends the pod's addresses, and `spawn` starts its programs. */
export function attachPod(
  number: number,
  pid: number,
  spawn: (program: string, ...args: readonly string[]) => ChildProcessWithoutNullStreams,
): LabPod {
  const [address, address6] = [`10.211.0.${number}`, `fd00:211::${number}`];
  const [service, service6] = [`10.211.1.${number}`, `fd01:211::${number}`];
  const netns = `/proc/${pid}/ns/net`;
  const pod: LabPod = {
    ...{ address, address6, service, service6, netns },
    spawn: (...command) => spawn('nsenter', `--net=${netns}`, ...command),
    shell: (script) =>
      execFileSync('nsenter', [`--net=${netns}`, 'sh', '-ec', script], { encoding: 'utf8' }),
  };
  const [link, nodeMac, podMac] = [`pod${number}`, '02:00:00:00:00:01', '02:00:00:00:00:02'];
  shell(`ip link add ${link} address ${nodeMac} up type veth peer name eth0 address ${podMac} netns ${pid}
      for address in ${address} ${address6}; do
        ip route add $address dev ${link}; ip neighbour add $address lladdr ${podMac} dev ${link}
      done
      nft 'add rule inet proxy pre ip daddr ${service} dnat ip to ${address}
        add rule inet proxy pre ip6 daddr ${service6} dnat ip6 to ${address6}
        add rule inet proxy post ip saddr ${address} ip daddr ${address} snat ip to 10.211.0.1
        add rule inet proxy post ip6 saddr ${address6} ip6 daddr ${address6} snat ip6 to fd00:211::1'`);
  pod.shell(`ip link set lo up; ip link set eth0 up; ip address add ${address}/32 dev eth0; ip address add ${address6}/128 dev eth0 nodad
      for node in 10.211.0.1 fd00:211::1; do
        ip route add $node dev eth0; ip neighbour add $node lladdr ${nodeMac} dev eth0; ip route add default via $node
      done`);
  return pod;
}

/**
 * Opens a connection. The returned function writes a line and resolves with the next line received,
 * or with undefined once the connection is closed.
 */
export function connect(from: LabPod, address: string, port: number) {
  const { stdin, stdout } = from.spawn('busybox', 'nc', address, String(port));
  stdin.on('error', () => undefined);
  const lines = createInterface({ input: stdout })[Symbol.asyncIterator]();
  return async (line?: string) => {
    if (line !== undefined) stdin.write(`${line}\n`);
    return (await lines.next()).value;
  };
}

export function shell(script: string): void {
  execFileSync('sh', ['-ec', script]);
}
