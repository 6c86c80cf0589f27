# One Aether node on port 8080, built from this clone:
#
#   docker compose up --wait
#   docker compose exec aether aether console
#   docker compose cp aether:/var/lib/aether-backup-key/encryption.key .
#
# The second command prints a sign-in link. The third copies the key that encrypts stored secrets:
# keep it on another machine. Settings and backups are configured in deploy/settings/aether.toml.
# For a cluster, use deploy/compose.yaml.
services:
  aether:
    build: .
    restart: unless-stopped
    # Requests in flight get 30 seconds to finish.
    stop_grace_period: 45s
    # By default, Docker never rotates the request log. Podman accepts this driver too.
    logging: { driver: json-file, options: { max-size: 20m, max-file: "5" } }
    cap_drop: [ALL]
    security_opt: [no-new-privileges:true]
    environment:
      AETHER_DEFAULT_ENCRYPTION_KEY_FILE: /var/lib/aether-backup-key/encryption.key
    ports: ["8080:8080"]
    volumes:
      - data:/var/lib/aether
      - ./deploy/settings:/etc/aether
      - ${BACKUPS:-backups}:/var/backups/aether
      - backup-key:/var/lib/aether-backup-key
    healthcheck:
      # The image has neither a shell nor curl. The settings may have turned TLS on.
      test:
        - CMD
        - node
        - --eval
        - |
          process.env.NODE_TLS_REJECT_UNAUTHORIZED = '0'
          const probe = (scheme) => fetch(scheme + '://127.0.0.1:8080/health/ready')
          probe('http').catch(() => probe('https')).then(({ ok }) => process.exit(ok ? 0 : 1))
      interval: 10s
      start_period: 5m

volumes:
  data:
  backups:
  backup-key:
