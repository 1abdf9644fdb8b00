# Three nodes with TLS, for Kubernetes 1.31 or later. They need the secret aviary-tls and an image
# that the cluster can pull. docs/appendices/by-hand.md shows how to make both.

# Gives each pod a name: aviary-1.aviary.NAMESPACE.svc, and so on.
apiVersion: v1
kind: Service
metadata:
  name: aviary
  labels: { app.kubernetes.io/name: aviary }
spec:
  clusterIP: None
  # A member is ready only after an election, and the election needs these names.
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: aviary }
  ports:
    - { name: https, port: 7181 }
    - { name: quorum, port: 2888 }
    - { name: election, port: 3888 }
---
# Two of the three members must run. So the cluster may evict only one at a time.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: aviary
  labels: { app.kubernetes.io/name: aviary }
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: aviary }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: aviary
  labels: { app.kubernetes.io/name: aviary }
spec:
  serviceName: aviary
  # Do not scale this. Only the Helm chart can grow: see docs/operations/kubernetes.md.
  replicas: 3
  # The number in a pod's name is its myid.
  ordinals: { start: 1 }
  # No member becomes ready alone, so they must start together. Updates still go one by one, but do
  # not wait for a pod that was down before: begin one only when all three are ready.
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels: { app.kubernetes.io/name: aviary }
  template:
    metadata:
      labels: { app.kubernetes.io/name: aviary }
    spec:
      automountServiceAccountToken: false
      # The variables that describe services would begin with AVIARY_, like settings.
      enableServiceLinks: false
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 7181
        runAsGroup: 7181
        fsGroup: 7181
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      # Only a preference, so that a cluster of one machine works too. The ensemble survives the
      # loss of a machine only if each member runs on another one.
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: { app.kubernetes.io/name: aviary }
      containers:
        - name: aviary
          image: aviary:0.10.0
          args: [serve]
          env:
            - name: NAMESPACE
              valueFrom:
                fieldRef: { fieldPath: metadata.namespace }
            - name: AVIARY_MYID
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['apps.kubernetes.io/pod-index']
            - name: AVIARY_SERVER_1
              value: aviary-1.aviary.$(NAMESPACE).svc:2888:3888
            - name: AVIARY_SERVER_2
              value: aviary-2.aviary.$(NAMESPACE).svc:2888:3888
            - name: AVIARY_SERVER_3
              value: aviary-3.aviary.$(NAMESPACE).svc:2888:3888
            - name: AVIARY_RECONFIG_ENABLED
              value: "true"
            # Pods of another namespace can get the addresses of these ones.
            - name: AVIARY_CLUSTER_ID
              value: $(NAMESPACE)
            - name: AVIARY_BACKUP_DIRECTORY
              value: /var/backups/aviary
            # A new pod must be able to listen before the DNS knows its name.
            - name: AVIARY_QUORUM_LISTEN_ON_ALL_IPS
              value: "true"
            - name: AVIARY_HTTP_ADDRESS
              value: 0.0.0.0
            - name: AVIARY_HTTP_TOKENS
              value: /etc/aviary/tls/tokens
            - name: AVIARY_HTTP_TLS_CERTIFICATE
              value: /etc/aviary/tls/aviary-$(AVIARY_MYID).aviary.$(NAMESPACE).svc.pem
            - name: AVIARY_HTTP_TLS_CLIENT_CA
              value: /etc/aviary/tls/ca.pem
            - name: AVIARY_SSL_QUORUM
              value: "true"
            - name: AVIARY_SSL_QUORUM_KEY_STORE_LOCATION
              value: $(AVIARY_HTTP_TLS_CERTIFICATE)
            - name: AVIARY_SSL_QUORUM_TRUST_STORE_LOCATION
              value: /etc/aviary/tls/ca.pem
          ports:
            - { name: https, containerPort: 7181 }
            - { name: quorum, containerPort: 2888 }
            - { name: election, containerPort: 3888 }
          # A node may need minutes to load a large tree.
          startupProbe:
            httpGet: { scheme: HTTPS, port: https, path: /livez }
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 300
          # /livez also succeeds without a quorum. A restart would not bring the quorum back.
          livenessProbe:
            httpGet: { scheme: HTTPS, port: https, path: /livez }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          # A new pod has a new address, which caches of the DNS may hide from the other members for
          # 30 s. A rollout must not stop the next pod before, and some versions ignore minReadySeconds.
          readinessProbe:
            initialDelaySeconds: 40
            httpGet: { scheme: HTTPS, port: https, path: /readyz }
            periodSeconds: 2
            timeoutSeconds: 2
          # The tree may use a quarter of the memory limit. There is no CPU limit, because a
          # throttled leader delays all writes.
          resources:
            requests: { cpu: 250m, memory: 2Gi }
            limits: { memory: 2Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /var/lib/aviary }
            - { name: backups, mountPath: /var/backups/aviary }
            - { name: tls, mountPath: /etc/aviary/tls, readOnly: true }
      volumes:
        - name: tls
          secret:
            secretName: aviary-tls
            defaultMode: 288 # 0440
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 16Gi }
    # Give this claim a storageClassName that does not fail together with the data.
    - metadata:
        name: backups
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 16Gi }
