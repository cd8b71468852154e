apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: millrace
  {{- include "millrace.metadata" . | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: millrace
