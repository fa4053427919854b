# Generated from manifests/chart by `npm run generate:manifests`.
apiVersion: v1
kind: whatever the target says
metadata:
  name: the same
$patch: delete
