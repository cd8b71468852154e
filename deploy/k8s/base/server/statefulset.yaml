apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: millrace
  labels:
    app.kubernetes.io/name: millrace
    app.kubernetes.io/component: server
spec:
  serviceName: millrace
  replicas: 3
  # No server becomes ready until a majority is running.
  podManagementPolicy: Parallel
  updateStrategy:
    type: RollingUpdate
    # Without this, a broken pod that is deleted during an update can come back with the old template.
    rollingUpdate:
      partition: 0
  selector:
    matchLabels:
      app.kubernetes.io/name: millrace
      app.kubernetes.io/component: server
  template:
    metadata:
      labels:
        app.kubernetes.io/name: millrace
        app.kubernetes.io/component: server
    spec:
      serviceAccountName: millrace
      automountServiceAccountToken: false
      enableServiceLinks: false
      # A week. After it, a pod is killed even if the other servers cannot do without it.
      terminationGracePeriodSeconds: 604800
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: millrace
          image: millrace:latest
          # Without this, Kubernetes pulls a "latest" image even if it has been loaded onto the machine.
          imagePullPolicy: IfNotPresent
          args: [server]
          ports:
            - name: grpc
              containerPort: 7400
            - name: raft
              containerPort: 7401
            - name: admin
              containerPort: 7402
            - name: kinesis
              containerPort: 4567
            - name: console
              containerPort: 7405
            - name: kafka
              containerPort: 9092
            - name: registry
              containerPort: 8081
          env:
            - name: MILLRACE_NODE_ID
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            # A name, which is resolved again when the pod comes back with another address.
            - name: MILLRACE_LISTEN_ADVERTISED_HOST
              value: $(MILLRACE_NODE_ID).millrace.$(POD_NAMESPACE).svc.cluster.local
            - name: MILLRACE_CLUSTER_CONTROLLERS
              value: "millrace-0@millrace-0.millrace.$(POD_NAMESPACE).svc.cluster.local:7400:7401,\
                millrace-1@millrace-1.millrace.$(POD_NAMESPACE).svc.cluster.local:7400:7401,\
                millrace-2@millrace-2.millrace.$(POD_NAMESPACE).svc.cluster.local:7400:7401"
            - name: MILLRACE_CLUSTER_SECRET
              valueFrom:
                secretKeyRef:
                  name: millrace
                  key: cluster-secret
            - name: MILLRACE_CONSOLE_PORT
              value: "7405"
            - name: MILLRACE_KAFKA_PORT
              value: "9092"
            - name: MILLRACE_REGISTRY_PORT
              value: "8081"
            # Half of the limit below for the heap; the rest is for RocksDB, the log's buffers and the network.
            - name: JDK_JAVA_OPTIONS
              value: "-XX:MaxRAMPercentage=50"
          resources:
            requests:
              cpu: "1"
              memory: 2Gi
            limits:
              memory: 2Gi
          startupProbe:
            httpGet: {path: /health/live, port: admin}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 60
            terminationGracePeriodSeconds: 180
          livenessProbe:
            httpGet: {path: /health/live, port: admin}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
            # A server that hangs must not wait a week for its restart.
            terminationGracePeriodSeconds: 180
          readinessProbe:
            httpGet: {path: /health/ready, port: admin}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 2
          lifecycle:
            preStop:
              exec:
                # Kubernetes replaces a pod even while another one is down, and rolls both StatefulSets at once. The server itself
                # transfers leadership when it receives SIGTERM.
                command:
                  - sh
                  - -c
                  - |
                    # Waits while the cluster objects to the stop and a server stays in service. If both this server and another
                    # are ready, an error is probably a slow election, and it takes 30 in a row to give up. Three of any other
                    # round mean that this server or the cluster is broken, or that the cluster is being deleted.
                    healthy() { JDK_JAVA_OPTIONS= millrace health "$@" >/dev/null 2>&1; } # Without the server's HTTP proxy.
                    patience=30
                    until answer=`millrace cluster can-stop --claim --wait --wait-timeout 40s --timeout 20s \
                        --endpoint localhost:7400 --server-settings /dev/null 2>&1`; do
                      cost=10
                      if healthy --live --admin millrace-ready:7402; then
                        case $answer in
                          *"not finished after"*) patience=30 cost=0 ;;
                          *) healthy --admin 127.0.0.1:7402 && cost=1 ;;
                        esac
                      fi
                      patience=$((patience - cost))
                      [ $patience -gt 0 ] || { echo "$answer"; exit 1; }
                    done
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: data
              mountPath: /var/lib/millrace
            # RocksDB and Netty unpack their native libraries there.
            - name: tmp
              mountPath: /tmp
            # The CA certificate of the Kubernetes API, without a token. Servers need it to verify the tokens of pods.
            - name: kubernetes-ca
              mountPath: /var/run/secrets/kubernetes.io/serviceaccount
              readOnly: true
      volumes:
        - name: kubernetes-ca
          configMap:
            name: kube-root-ca.crt
        - name: tmp
          emptyDir:
            sizeLimit: 256Mi
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 10Gi
