# Aether in Docker Compose. The file .env beside this one needs three secrets:
#
#   (umask 077; for name in ADMIN_TOKEN CLUSTER_SECRET ENCRYPTION_KEY; do
#     echo "$name=$(openssl rand -hex 32)"; done > .env)
#   docker compose up --wait
#
# Keep a copy of .env on another machine: the data does not open without ENCRYPTION_KEY.
#
# That is one node, on port 8080. For three, on ports 8080 to 8082, add COMPOSE_PROFILES=cluster to
# .env, at the beginning or later. HOSTS names the DNS names under which clients reach the nodes.
# BACKUPS names a folder for backups. Turn them on in settings/aether.toml, which has all other
# settings.
name: aether

x-settings: &settings
  AETHER_HOSTS: ${HOSTS:-}
  AETHER_ADMIN_TOKEN_FILE: /run/secrets/admin-token
  AETHER_ENCRYPTION_KEY_FILE: /run/secrets/encryption-key
  AETHER_CLUSTER_SECRET_FILE: /run/secrets/cluster-secret
  AETHER_CLUSTER_AUTO_JOIN: "true"
  AETHER_CLUSTER_LISTEN: 0.0.0.0:8090
  AETHER_CLUSTER_PEERS: n1=n1:8090${COMPOSE_PROFILES:+,n2=n2:8090,n3=n3:8090}

x-node: &node
  image: ${IMAGE:-aether:0.13.0}
  restart: unless-stopped
  # Load balancers get 7 seconds to notice the stop, and requests in flight 30.
  stop_grace_period: 45s
  # By default, Docker never rotates the request log. Podman accepts this driver too.
  logging: { driver: json-file, options: { max-size: 20m, max-file: "5" } }
  cap_drop: [ALL]
  security_opt: [no-new-privileges:true]
  # The secrets belong to root: some engines fail to give them another owner.
  group_add: ["0"]
  secrets:
    - { source: admin-token, mode: 0440 }
    - { source: cluster-secret, mode: 0440 }
    - { source: encryption-key, mode: 0440 }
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

services:
  n1:
    <<: *node
    environment: { <<: *settings, AETHER_CLUSTER_ID: n1 }
    ports: ["8080:8080"]
    volumes:
      - n1:/var/lib/aether
      - ./settings:/etc/aether
      - ${BACKUPS:-backups}:/var/backups/aether
      - backup-key:/var/lib/aether-backup-key
  n2:
    <<: *node
    profiles: [cluster]
    environment: { <<: *settings, AETHER_CLUSTER_ID: n2 }
    ports: ["8081:8080"]
    volumes:
      - n2:/var/lib/aether
      - ./settings:/etc/aether
      - ${BACKUPS:-backups}:/var/backups/aether
      - backup-key:/var/lib/aether-backup-key
  n3:
    <<: *node
    profiles: [cluster]
    environment: { <<: *settings, AETHER_CLUSTER_ID: n3 }
    ports: ["8082:8080"]
    volumes:
      - n3:/var/lib/aether
      - ./settings:/etc/aether
      - ${BACKUPS:-backups}:/var/backups/aether
      - backup-key:/var/lib/aether-backup-key

volumes:
  n1:
  n2:
  n3:
  backups:
  backup-key:

secrets:
  admin-token: { environment: ADMIN_TOKEN }
  cluster-secret: { environment: CLUSTER_SECRET }
  encryption-key: { environment: ENCRYPTION_KEY }
