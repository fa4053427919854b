// Runs the mesh's test of an enforced policy on Cilium, with the socket load balancer also in pods.
process.env['SIGIL_CILIUM'] = 'socketLB.hostNamespaceOnly=false';
await import('../mesh/enforcement.test.ts');
