{{- /* A Kafka client must reach every broker by itself, so each pod gets a service. */}}
{{- if include "millrace.kafkaServices" . }}
{{- $kafka := .Values.kafka }}
{{- $nodePorts := dict "millrace-0" 30090 "millrace-1" 30091 "millrace-2" 30092 }}
{{- range until (include "millrace.nodeCount" . | int) }}
{{- $_ := set $nodePorts (printf "millrace-node-%d" .) (add 30100 .) }}
{{- end }}
{{- if $kafka.bootstrapService }}
{{- $_ := set $nodePorts "bootstrap" 30094 }}
{{- end }}
{{- range $host, $nodePort := $nodePorts }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ if eq $host "bootstrap" }}millrace-{{ end }}{{ $host }}-kafka
  {{- include "millrace.metadata" $ | nindent 2 }}
  {{- with $kafka.annotations }}
  annotations: {{ toJson . | replace "{host}" (printf "%s.%s" $host $kafka.domain) }}
  {{- end }}
spec:
  {{- if eq $kafka.external "nodePort" }}
  type: NodePort
  {{- else }}
  type: LoadBalancer
  externalTrafficPolicy: Local
  {{- end }}
  {{- with $kafka.sourceRanges }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
  {{- if ne $host "bootstrap" }}
  # A pod that waits to stop still leads partitions.
  publishNotReadyAddresses: true
  {{- end }}
  selector:
    {{- if eq $host "bootstrap" }}
    app.kubernetes.io/name: millrace
    {{- else }}
    statefulset.kubernetes.io/pod-name: {{ $host }}
    {{- end }}
  ports:
    - {name: kafka, port: 9094, targetPort: kafka-external{{ if eq $kafka.external "nodePort" }}, nodePort: {{ $nodePort }}{{ end }}}
{{- end }}
{{- end }}
