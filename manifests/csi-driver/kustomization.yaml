# The CSI driver of SPIFFE brings the agent's socket to pods that may not mount folders of the node. It unmounts too: pods that use it
# cannot end without it. So it is installed once, apart from Sigil, and goes last.

# Generated from manifests/chart by `npm run generate:manifests`.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: kube-system
resources:
  - driver.yaml
labels:
  - pairs:
      app.kubernetes.io/part-of: sigil
