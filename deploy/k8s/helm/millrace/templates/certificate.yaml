{{- $names := include "millrace.dnsNames" . | fromJsonArray }}
{{- if eq .Values.tls.source "generated" }}
{{- $live := lookup "v1" "Secret" .Release.Namespace .Values.tls.secretName }}
{{- $data := dig "data" dict $live }}
{{- if and $live (not (hasKey $data "ca.key")) }}
{{- fail (printf "the chart did not generate the secret %s; set tls.source=secret to use it, or choose another tls.secretName" .Values.tls.secretName) }}
{{- end }}
{{- /* When the names change, the same authority signs a new certificate, so that servers and clients still trust it. */}}
{{- if ne (join "," $names) (dig "metadata" "annotations" "millrace.io/dns-names" "" $live) }}
{{- $ca := "" }}
{{- if $live }}
{{- $ca = buildCustomCert (get $data "ca.crt") (get $data "ca.key") }}
{{- else }}
{{- $ca = genCA "millrace-ca" 3650 }}
{{- end }}
{{- $leaf := genSignedCert "millrace" nil $names 3650 $ca }}
{{- $data = dict "ca.crt" (b64enc $ca.Cert) "ca.key" (b64enc $ca.Key) "tls.crt" (b64enc $leaf.Cert) "tls.key" (b64enc $leaf.Key) }}
{{- end }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ quote .Values.tls.secretName }}
  {{- include "millrace.metadata" . | nindent 2 }}
  annotations:
    helm.sh/resource-policy: keep
    millrace.io/dns-names: {{ join "," $names | quote }}
type: kubernetes.io/tls
data: {{ toJson $data }}
{{- else if eq .Values.tls.source "certManager" }}
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: millrace
  {{- include "millrace.metadata" . | nindent 2 }}
spec:
  secretName: {{ quote .Values.tls.secretName }}
  issuerRef: {{ toJson .Values.tls.issuerRef }}
  commonName: millrace
  dnsNames: {{ toJson $names }}
  # Servers also present the certificate when they connect to each other.
  usages: [digital signature, key encipherment, server auth, client auth]
{{- end }}
