{{- if .Values.backup.schedule }}
{{- $account := "millrace" }}
{{- if (.Values.backup.serviceAccount).enabled }}
{{- $account = "millrace-backup" }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $account }}
  {{- include "millrace.metadata" . | nindent 2 }}
  {{- with .Values.backup.serviceAccount.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
automountServiceAccountToken: false
---
{{- end }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: millrace-backup
  {{- include "millrace.metadata" . | nindent 2 }}
spec:
  schedule: {{ quote .Values.backup.schedule }}
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
  successfulJobsHistoryLimit: 1
  jobTemplate:
    spec:
      backoffLimit: 2
      activeDeadlineSeconds: {{ .Values.backup.deadlineSeconds | default 604800 | int64 }}
      # A finished pod keeps its scratch volume.
      ttlSecondsAfterFinished: 86400
      template:
        metadata:
          labels:
            # Not the servers' name, which the services and the disruption budget select.
            app.kubernetes.io/name: millrace-backup
            millrace.io/client: "true"
            {{- with .Values.podLabels }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          {{- with .Values.podAnnotations }}
          annotations: {{ toJson . }}
          {{- end }}
        spec:
          {{- include "millrace.pod" (dict "Values" .Values "account" $account) | nindent 10 }}
          restartPolicy: Never
          containers:
            - name: backup
              {{- include "millrace.container" . | nindent 14 }}
              {{- $args := list "cluster" "backup" "--to" (include "millrace.place" .Values.backup.to) "--scratch" "/var/lib/millrace" }}
              {{- with .Values.backup.keep }}
              {{- $args = append $args (printf "--keep=%d" (int64 .)) }}
              {{- end }}
              {{- if .Values.backup.incremental }}
              {{- $args = append $args "--incremental" }}
              {{- end }}
              {{- if .Values.backup.withoutTier }}
              {{- $args = append $args "--without-tier" }}
              {{- end }}
              args: {{ toJson $args }}
              env:
                # The command needs the settings of any server.
                - name: MILLRACE_NODE_ID
                  value: millrace-0
                {{- include "millrace.environment" . | nindent 16 }}
              {{- include "millrace.envFrom" (append .Values.envSecrets .Values.backup.envSecret) | nindent 14 }}
              resources:
                requests: {cpu: 250m, memory: 1Gi}
                limits: {memory: 1Gi}
              volumeMounts:
                {{- include "millrace.mounts" . | nindent 16 }}
                {{- if .Values.backup.existingClaim }}
                - name: backups
                  mountPath: /mnt/backups
                {{- end }}
          volumes:
            {{- include "millrace.volumes" . | nindent 12 }}
            {{- if .Values.backup.existingClaim }}
            - name: data
              emptyDir: {}
            - name: backups
              persistentVolumeClaim:
                claimName: {{ quote .Values.backup.existingClaim }}
            {{- else }}
            # Each replica group is stored here on its way to the bucket.
            - name: data
              ephemeral:
                volumeClaimTemplate:
                  spec:
                    accessModes: [ReadWriteOnce]
                    {{- with .Values.storage.className }}
                    storageClassName: {{ quote . }}
                    {{- end }}
                    resources:
                      requests:
                        storage: {{ .Values.storage.size }}
            {{- end }}
{{- end }}
