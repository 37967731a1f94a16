# See docs/installing.md. This manifest needs the Secret "coterie-backup", with COTERIE_TOKEN and the AWS_ variables.
# For TLS, uncomment the lines that are marked tls.
apiVersion: batch/v1
kind: CronJob
metadata: {name: coterie-backup}
spec:
  schedule: "0 2 * * *"
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 2
      # A job that hangs must not block the next night's.
      activeDeadlineSeconds: 72000
      template:
        metadata:
          # Not "coterie", which the Services and the disruption budget select.
          labels: {app: coterie-backup}
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          enableServiceLinks: false
          securityContext:
            runAsNonRoot: true
            runAsUser: 8101
            fsGroup: 8101
            seccompProfile: {type: RuntimeDefault}
          containers:
            - name: backup
              image: coterie
              args:
                - backup-all
                - s3://BUCKET/coterie
                - --keep-last=7
                # One node may be down. If acknowledged writes may be missing, the job fails and deletes no backup.
                - --allow-missing
                - --work=/var/lib/coterie
                #tls - --url=https://coterie:8101
                #tls - --ca=/run/tls/ca.crt
              env:
                - {name: COTERIE_URL, value: "http://coterie:8101"}
              envFrom:
                - secretRef: {name: coterie-backup}
              resources:
                requests: {cpu: "1", memory: 2Gi}
                limits: {memory: 2Gi}
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities: {drop: [ALL]}
              volumeMounts:
                - {name: work, mountPath: /var/lib/coterie}
                - {name: tmp, mountPath: /tmp}
                #tls - {name: tls, mountPath: /run/tls}
          volumes:
            #tls - {name: tls, secret: {secretName: coterie-tls, items: [{key: ca.crt, path: ca.crt}]}}
            - {name: tmp, emptyDir: {}}
            - name: work
              ephemeral:
                volumeClaimTemplate:
                  spec:
                    accessModes: [ReadWriteOnce]
                    resources:
                      # The data of all members.
                      requests: {storage: 60Gi}
      # A finished pod keeps its volume.
      ttlSecondsAfterFinished: 43200
