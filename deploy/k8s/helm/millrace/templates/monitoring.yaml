{{- if .Values.monitoring.serviceMonitor }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: millrace
  {{- include "millrace.metadata" . | nindent 2 }}
    {{- range $key, $value := .Values.monitoring.labels }}
    {{ $key }}: {{ quote $value }}
    {{- end }}
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: millrace
  endpoints:
    - port: admin
      path: /metrics
      interval: 15s
{{- end }}
{{- if .Values.monitoring.rules }}
{{- $groups := (fromYaml .Values.monitoring.rules).groups | required "monitoring.rules has no 'groups'; use --set-file with a file of Prometheus rules" }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: millrace
  {{- include "millrace.metadata" . | nindent 2 }}
    {{- range $key, $value := .Values.monitoring.labels }}
    {{ $key }}: {{ quote $value }}
    {{- end }}
spec:
  groups:
    {{- toYaml $groups | nindent 4 }}
{{- end }}
