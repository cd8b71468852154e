# Runs one continuous query against the servers of the production overlay. docs/operate/sql-operations.md explains the streams and the secret.
apiVersion: v1
kind: ConfigMap
metadata:
  name: rate-alarm
  namespace: millrace
  labels:
    app.kubernetes.io/name: millrace-sql
data:
  query.sql: |
    INSERT INTO alarms
    SELECT window_start, COUNT(*)
    FROM TUMBLE(TABLE transactions, DESCRIPTOR(arrival), INTERVAL '10' SECOND)
    GROUP BY window_start, window_end
    HAVING COUNT(*) > 10;
---
# A StatefulSet never runs two copies of its pod, and keeps the volume with the checkpoints.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: rate-alarm
  namespace: millrace
  labels:
    app.kubernetes.io/name: millrace-sql
spec:
  # A second replica would write every result again.
  replicas: 1
  serviceName: rate-alarm
  # Otherwise, a query that is not ready would never be replaced by its corrected version.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: millrace-sql
      app.kubernetes.io/instance: rate-alarm
  template:
    metadata:
      labels:
        app.kubernetes.io/name: millrace-sql
        app.kubernetes.io/instance: rate-alarm
        # The servers' network policy requires this label.
        millrace.io/client: "true"
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        fsGroup: 10001
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: query
          image: millrace-sql:latest
          imagePullPolicy: IfNotPresent
          args:
            - --file=/etc/millrace-sql/query.sql
            - --state=/var/lib/millrace-sql/state
            - --tls-ca=/etc/millrace/tls/ca.crt
            - --group=rate-alarm
            - --admin=0.0.0.0:7402
          ports:
            - name: admin
              containerPort: 7402
          startupProbe:
            httpGet: {path: /health/live, port: admin}
            periodSeconds: 5
            failureThreshold: 60
          livenessProbe:
            httpGet: {path: /health/live, port: admin}
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /health/ready, port: admin}
            timeoutSeconds: 5
          env:
            - name: MILLRACE_ENDPOINT
              value: millrace-0.millrace.millrace.svc.cluster.local:7400,millrace-1.millrace.millrace.svc.cluster.local:7400,millrace-2.millrace.millrace.svc.cluster.local:7400
            - name: MILLRACE_ACCESS_KEY_ID
              valueFrom:
                secretKeyRef:
                  name: millrace-sql
                  key: access-key-id
            - name: MILLRACE_SECRET_ACCESS_KEY
              valueFrom:
                secretKeyRef:
                  name: millrace-sql
                  key: secret-access-key
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          resources:
            requests:
              cpu: 500m
              memory: 2Gi
            limits:
              memory: 2Gi
          volumeMounts:
            - name: query
              mountPath: /etc/millrace-sql
              readOnly: true
            - name: tls
              mountPath: /etc/millrace/tls
              readOnly: true
            - name: state
              mountPath: /var/lib/millrace-sql
            - name: temporary
              mountPath: /tmp
      volumes:
        - name: query
          configMap:
            name: rate-alarm
        - name: tls
          secret:
            secretName: millrace-sql
            items:
              - key: ca.crt
                path: ca.crt
        - name: temporary
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: state
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 5Gi
