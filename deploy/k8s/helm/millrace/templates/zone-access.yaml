{{- if eq .Values.zones.source "machine" }}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: millrace-zone-{{ .Release.Namespace }}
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
  name: millrace-zone-{{ .Release.Namespace }}
  labels:
    app.kubernetes.io/name: millrace
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: millrace-zone-{{ .Release.Namespace }}
subjects:
  - kind: ServiceAccount
    name: millrace
    namespace: {{ .Release.Namespace }}
{{- end }}
