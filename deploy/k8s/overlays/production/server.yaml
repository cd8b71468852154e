# The zones, certificates and sizes of both StatefulSets.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: any
spec:
  template:
    spec:
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          # Servers and extra nodes are counted separately. Otherwise, two of the three controllers could share a zone.
          matchLabelKeys: [app.kubernetes.io/component]
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: millrace
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  app.kubernetes.io/name: millrace
      initContainers:
        # Kubernetes 1.35 and later copy the machine's zone to a label of the pod. On older versions, this asks the API for it.
        - name: zone
          image: millrace:latest
          imagePullPolicy: IfNotPresent
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          command:
            - sh
            - -c
            - |
              if [ -n "$POD_ZONE" ]; then
                echo "node.zone: '$POD_ZONE'" > /etc/millrace/zone/millrace.yaml
              else
                exec java -Xmx64m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData -cp '/opt/millrace/app/*:/opt/millrace/lib/*' \
                  io.millrace.cli.server.KubernetesZone "$MACHINE" "$ZONE_LABEL" /var/run/secrets/zone /etc/millrace/zone/millrace.yaml
              fi
          env:
            - name: POD_ZONE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['topology.kubernetes.io/zone']
            - name: MACHINE
              valueFrom:
                fieldRef:
                  fieldPath: spec.nodeName
            - name: ZONE_LABEL
              value: topology.kubernetes.io/zone
          resources:
            requests:
              cpu: 100m
              memory: 256Mi
            limits:
              memory: 256Mi
          volumeMounts:
            - name: zone
              mountPath: /etc/millrace/zone
            - name: zone-token
              mountPath: /var/run/secrets/zone
              readOnly: true
      containers:
        - name: millrace
          args: [server, --config, /etc/millrace/zone/millrace.yaml]
          ports:
            - name: grpc
              containerPort: 7400
            - name: raft
              containerPort: 7401
            - name: admin
              containerPort: 7402
            - name: kinesis
              containerPort: 4568
            - name: kinesis-plain
              $patch: delete
              containerPort: 4567
          env:
            - name: MILLRACE_TLS_CERTIFICATE
              value: /etc/millrace/tls/tls.crt
            - name: MILLRACE_TLS_PRIVATE_KEY
              value: /etc/millrace/tls/tls.key
            - name: MILLRACE_TLS_TRUSTED_CERTIFICATES
              value: /etc/millrace/tls/ca.crt
            - name: MILLRACE_GATEWAY_PORT
              value: "0"
            - name: MILLRACE_GATEWAY_TLS_PORT
              value: "4568"
            - name: MILLRACE_LOG_FORMAT
              value: json
          resources:
            requests:
              cpu: "4"
              memory: 8Gi
            limits:
              memory: 8Gi
          volumeMounts:
            - name: tls
              mountPath: /etc/millrace/tls
              readOnly: true
            - name: zone
              mountPath: /etc/millrace/zone
              readOnly: true
      volumes:
        - name: zone
          emptyDir:
            sizeLimit: 1Mi
        - name: zone-token
          projected:
            sources:
              - serviceAccountToken:
                  path: token
                  expirationSeconds: 600
              - configMap:
                  name: kube-root-ca.crt
        - name: tls
          secret:
            secretName: millrace-tls
            defaultMode: 0440
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 200Gi
