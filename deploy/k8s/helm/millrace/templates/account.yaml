apiVersion: v1
kind: ServiceAccount
metadata:
  name: millrace
  {{- include "millrace.metadata" . | nindent 2 }}
  {{- with .Values.serviceAccount.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
automountServiceAccountToken: false
