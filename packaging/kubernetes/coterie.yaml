# See docs/installing.md. This manifest needs the Secret "coterie", with secret, root-token and dynamodb-key.
# For TLS, uncomment the lines that are marked tls.

apiVersion: v1
kind: ConfigMap
metadata: {name: coterie}
data:
  # The pod template of 0.10.0 refers to this key, and is in use during an upgrade or after a rollback.
  founding: "false"
  coterie.yaml: |
    secret-file: /run/coterie/secret
    #tls tls: {cert: /run/tls/tls.crt, key: /run/tls/tls.key, ca: /run/tls/ca.crt}
    # A quarter of the CPU request, fixed when a volume is first used. The default follows the host's cores.
    storage:
      shards: 1
    # A new image can be rolled back until you run `coterie upgrade --finalize`.
    upgrade:
      hold: true
    log:
      format: json
---
apiVersion: v1
kind: Service
metadata: {name: coterie}
spec:
  selector: {app: coterie}
  ports:
    - {name: http, port: 8101}
---
apiVersion: v1
kind: Service
metadata: {name: coterie-peers}
spec:
  clusterIP: None
  # Nodes must find each other before they are ready, and while they leave.
  publishNotReadyAddresses: true
  selector: {app: coterie}
  ports:
    - {name: peer, port: 9101}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: coterie}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: coterie}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: coterie}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: coterie}
spec:
  # Scale here, because `kubectl apply` undoes `kubectl scale`. Deleting this line would stop all pods but one.
  replicas: 3
  serviceName: coterie-peers
  # Parallel, because after a full stop no pod is ready until a majority runs. A RollingUpdate would then delete a
  # healthy pod while another is down, so update.sh restarts the pods.
  podManagementPolicy: Parallel
  updateStrategy: {type: OnDelete, rollingUpdate: null}
  # Time for a restarted node's hints to arrive before the next one stops.
  minReadySeconds: 30
  selector:
    matchLabels: {app: coterie}
  template:
    metadata:
      labels: {app: coterie}
    spec:
      serviceAccountName: coterie
      automountServiceAccountToken: false
      # The Services' variables would look like settings.
      enableServiceLinks: false
      # As process 1, a node would lose a SIGTERM that arrives before the JVM has installed its handler.
      shareProcessNamespace: true
      terminationGracePeriodSeconds: 90
      securityContext:
        runAsNonRoot: true
        runAsUser: 8101
        fsGroup: 8101
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app: coterie}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          # DoNotSchedule would strand a pod whose volume is in a crowded zone, or whose machines have no zone.
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app: coterie}
      containers:
        - name: coterie
          image: coterie
          command: [/opt/coterie/kubernetes/start.sh]
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: POD_UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
            - {name: PEER_DOMAIN, value: coterie-peers.$(POD_NAMESPACE).svc}
            - {name: COTERIE_CONFIG, value: /etc/coterie/coterie.yaml}
            - {name: COTERIE_ROOT_TOKEN_FILE, value: /run/coterie/root-token}
            # The setting dynamodb.key-file. It is here so that start.sh can drop it if the Secret lacks the key.
            - {name: COTERIE_DYNAMODB_KEY_FILE, value: /run/coterie/dynamodb-key}
            #tls - {name: COTERIE_URL, value: "https://$(POD_NAME).$(PEER_DOMAIN):8101"}
            #tls - {name: COTERIE_CA, value: /run/tls/ca.crt}
          ports:
            - {name: http, containerPort: 8101}
            - {name: peer, containerPort: 9101}
          # A node that joins may wait five minutes for another ring change before it listens.
          startupProbe:
            exec: {command: [/opt/coterie/kubernetes/probe.sh, live]}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 120
          livenessProbe:
            exec: {command: [/opt/coterie/kubernetes/probe.sh, live]}
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            exec: {command: [/opt/coterie/kubernetes/probe.sh, ready]}
            periodSeconds: 3
            timeoutSeconds: 3
          resources:
            requests: {cpu: "2", memory: 4Gi}
            limits: {memory: 4Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/coterie}
            - {name: config, mountPath: /etc/coterie}
            - {name: secrets, mountPath: /run/coterie}
            - {name: tmp, mountPath: /tmp}
            #tls - {name: tls, mountPath: /run/tls}
      volumes:
        #tls - {name: tls, secret: {secretName: coterie-tls}}
        - {name: config, configMap: {name: coterie}}
        - {name: secrets, secret: {secretName: coterie}}
        - {name: tmp, emptyDir: {}}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 20Gi}
