apiVersion: v2
name: sigil
description: SPIFFE identities for workloads, and mTLS for their Envoy sidecars
type: application
version: 0.6.0
appVersion: 0.6.0
kubeVersion: '>=1.30.0-0'
keywords: [spiffe, spire, envoy, mtls]
