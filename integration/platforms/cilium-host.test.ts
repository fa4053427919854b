// Runs the mesh's tests of an enforced policy and of the whole chart on Cilium, with the socket load balancer only on the nodes.
process.env['SIGIL_CILIUM'] = 'socketLB.hostNamespaceOnly=true';
await import('../mesh/enforcement.test.ts');
await import('../mesh/cluster.test.ts');
