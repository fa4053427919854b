// Runs the mesh's tests of an enforced policy and of real applications on Cilium, with the socket load balancer also in pods.
process.env['SIGIL_CILIUM'] = 'socketLB.hostNamespaceOnly=false';
await import('../mesh/enforcement.test.ts');
await import('../mesh/applications.test.ts');
