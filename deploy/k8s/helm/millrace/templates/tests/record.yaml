apiVersion: v1
kind: Pod
metadata:
  name: millrace-test
  namespace: {{ .Release.Namespace }}
  labels:
    app.kubernetes.io/name: millrace-test
    millrace.io/client: "true"
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  {{- include "millrace.pod" . | nindent 2 }}
  restartPolicy: Never
  containers:
    - name: test
      {{- include "millrace.container" . | nindent 6 }}
      command:
        - sh
        - -ec
        - |
          run() { millrace "$@"{{ if .Values.tls.required }} --tls --tls-ca /etc/millrace/tls/ca.crt{{ end }}; }
          stream=helm-test-`date +%s`
          run stream create "$stream" --shards 1
          trap 'run stream delete "$stream" --yes' EXIT
          run put "$stream" hello --key test
          record=`run get "$stream" --output raw`
          echo "read: $record"
          [ "$record" = hello ]
      env:
        - name: MILLRACE_ENDPOINT
          value: {{ include "millrace.endpoints" . }}
        {{- if .Values.accessKey.enabled }}
        - name: MILLRACE_ACCESS_KEY_ID
          valueFrom:
            secretKeyRef:
              name: {{ include "millrace.accessKeySecret" . | quote }}
              key: access-key-id
        - name: MILLRACE_SECRET_ACCESS_KEY
          valueFrom:
            secretKeyRef:
              name: {{ include "millrace.accessKeySecret" . | quote }}
              key: secret-access-key
        {{- else if .Values.authentication }}
        - name: MILLRACE_CLUSTER_SECRET
          valueFrom:
            secretKeyRef:
              name: {{ .Values.clusterSecret.existingSecret | default "millrace" | quote }}
              key: cluster-secret
        {{- end }}
      resources:
        requests: {cpu: 100m, memory: 512Mi}
        limits: {memory: 512Mi}
      volumeMounts:
        - name: tmp
          mountPath: /tmp
        {{- if .Values.tls.required }}
        - name: tls
          mountPath: /etc/millrace/tls
          readOnly: true
        {{- end }}
  volumes:
    - name: tmp
      emptyDir: {}
    {{- if .Values.tls.required }}
    - name: tls
      secret:
        secretName: {{ quote .Values.tls.secretName }}
        items: [{key: ca.crt, path: ca.crt}]
    {{- end }}
