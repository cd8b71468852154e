# Lets the init container read the zone label of its machine. The servers themselves have no token.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: millrace-zone-millrace
  labels:
    app.kubernetes.io/name: millrace
rules:
  - apiGroups: [""]
    resources: [nodes]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: millrace-zone-millrace
  labels:
    app.kubernetes.io/name: millrace
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: millrace-zone-millrace
subjects:
  - kind: ServiceAccount
    name: millrace
