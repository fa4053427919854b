// Runs the mesh's test of an enforced policy on Cilium, with the socket load balancer only on the nodes.
process.env['SIGIL_CILIUM'] = 'socketLB.hostNamespaceOnly=true';
await import('../mesh/enforcement.test.ts');
