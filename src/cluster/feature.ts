/**
 * Everything that nodes send but the first release does not understand: log commands, control keys,
 * channels, message kinds and records. Each feature maps to the level of the first release that
 * supports it.
 *
 * Add a new feature here, with the level after the last release's. Send it only once
 * `ReplicatedControlStore.isKnownByAll` returns true, but accept it at any time. Parts marked
 * "ungated" are sent or written without that check, for the reason given.
 */
export const FEATURES = {
  /**
   * A format of the command `add` that resets the level announced by an earlier node with that id.
   */
  'fresh-member': 2,
  /** Applications and services: control keys below `platform/`, and the instance status channel. */
  instances: 2,
  /** The channel for calls between instances on different nodes. */
  calls: 2,
  /** Remote repositories added by a command: control keys below `repository/`. */
  repositories: 2,
  /**
   * All repository types and settings below `repository/`, and the switch for all remote
   * repositories.
   */
  'repository-settings': 3,
  /**
   * Routes that instances register (control keys below `platform/route`), and routes with a host.
   */
  routes: 4,
  /** Tokens whose requests are recorded for an air-gapped site. */
  mirrors: 2,
  /** The cluster's signing key and the keys that it trusts: control keys below `mirror/`. */
  'mirror-keys': 5,
  /** The 404s and version lists of recorded builds, under keys that older nodes never read. */
  'mirror-answers': 5,
  /** Two versions of an application side by side. */
  canaries: 4,
  /** The audit log in the space `audit`. Webhooks are ungated: older nodes ignore them. */
  audit: 5,
  /** Routes with `keep_prefix` or `rewrite`, and slices with sticky sessions. */
  'route-options': 5,
  /** Slices with `files`, `ports` or `port = false`, and the binary secrets for their files. */
  'program-settings': 5,
  /** Slices whose class path comes from their POM. */
  'class-paths': 5,
  /** Slices with `secret:<name>` in their `config`. */
  'config-secrets': 6,
  /** Blueprints with `environment` or `route_host`. */
  environments: 8,
  /** Slices with a custom name or a `stop_timeout`. */
  'slice-options': 8,
  /** Control keys below `platform/old-secret/`. Ungated: older nodes never read them. */
  'secret-versions': 8,
  /**
   * Control keys below `platform/directories/`, which an older leader would not keep up to date.
   */
  'data-directories': 8,
  /** Control keys below `platform/retained/`. Ungated: older nodes never read them. */
  'retained-data': 8,
  /** `min_healthy_time`, and `healthyMs` in reports. Ungated: older nodes just do not wait. */
  'healthy-time': 5,
  /** Remote repository settings: tokens, status codes for missing files, and checksum overrides. */
  'upstream-settings': 5,
  /** Partition exports, the pause of blob deletion, and control keys below `backup/`. */
  backup: 5,
  /** Writes that remove tombstones. */
  purge: 5,
  /** The messages that a lagging replica uses to compare key ranges. */
  'range-hashes': 5,
  /** The channel on which replicas compare and repair their records. */
  'record-repair': 5,
  /** Slices with an instance range, the autoscaler's decisions, and its load query. */
  autoscaling: 5,
  /** Blueprints with `[caches]`. The cache processes negotiate everything else among themselves. */
  'cache-settings': 5,
  /**
   * Services with a descriptor, `[services]` in blueprints, and control keys below
   * `platform/{placement,cleanup}/`.
   */
  'service-descriptors': 5,
  /** The data of out-of-process services: their map spaces, and control keys below `service/`. */
  'service-data': 5,
  /** Grants, trust rules, users, restricted tokens, and the last use of each token. */
  access: 5,
  /** The tokens that CI jobs receive in exchange for their job tokens. */
  'job-token-exchange': 6,
  /**
   * Grants on one artifact. Older nodes cannot parse them, so these grants have no effect there.
   */
  'artifact-grants': 6,
  /** Learners and exclusions in the partition table (its format 2), and `MOVE_CHANNEL`. */
  moves: 5,
  /**
   * Chunk references (including offloaded references), manifest generations, and all related calls.
   */
  'chunk-references': 5,
  /**
   * Control keys below `platform/min-version/`, which blocks, quotas and clean-up rules depend on.
   */
  'min-version': 5,
  /** The trash and download counts. Ungated: older nodes never read their keys. */
  'trash-and-downloads': 5,
  /** Control keys below `downloads/unwritten/`. Ungated: older nodes never read them. */
  'unwritten-downloads': 6,
  /** The request `indexer`. The space `search` is ungated: older nodes never read it. */
  search: 5,
  /** `FORMATION_CHANNEL`. Ungated: older nodes drop its messages, and do not wait for founders. */
  formation: 6,
  /**
   * The rejection reason `duplicate`. Ungated: older nodes treat it as malformed, and reconnect.
   */
  duplicates: 6,
  /** The control key `cluster/object-store-leases`. Ungated: older nodes never read it. */
  'object-store-leases': 6,
  /** Export pages that list damaged entries. Ungated: older nodes reject them. */
  'export-damage': 6,
  /** The command `encrypt`, encrypted values in the control state, and snapshots of format 2. */
  encryption: 6,
  /** The request `jobs`. Ungated: older nodes reject it, and count as not responding. */
  jobs: 6,
  /**
   * Hosted files that keep their date from another server. Older nodes would clean them up as
   * unused.
   */
  'file-history': 6,
  /** Tokens that consist of the user name and password of an account on another server. */
  'kept-passwords': 6,
  /**
   * Rotated keys with which blueprints access services: control keys below `platform/client-key/`.
   */
  'client-keys': 6,
  /** The request `diagnostics`. Ungated: older nodes do not respond to it. */
  diagnostics: 6,
  /** Repositories of the type `cache`, which older nodes would mistake for proxy repositories. */
  'build-caches': 6,
  /** Groups with `challengeAnonymous`, which older nodes would ignore. */
  'group-challenges': 7,
  /** Repositories with `raw`, whose settings older nodes could not change. */
  'raw-repositories': 10,
  /** Users with a local password, and the control key `access/local-users`. */
  'local-users': 7,
  /** Disabled and unlocked users, and the creator of a restricted token. */
  offboarding: 8,
  /** The control key `access/tokens-required`, which older nodes would ignore. */
  'required-tokens': 8,
  /** The request `start-backup`. Ungated: older nodes reject it. */
  'backup-requests': 8,
  /** The control key `backup/writer`. Ungated: older nodes back it up without reading it. */
  'backup-writer': 10,
  /** The artifact keys `event:` and `removal:`. Ungated: older nodes never read them. */
  'artifact-events': 7,
  /**
   * Stages, which need the node to report running backups. Older nodes ignore the reservations of
   * `promote`.
   */
  stages: 7,
  /** The marker of a `stage run`. Older nodes would reject its token, or release its uploads. */
  'stage-runs': 8,
  /** The space `claims`, and `isBrought` in records. Ungated: older nodes ignore both. */
  claims: 7,
  /** The request `locations`. The space `locations` is ungated: older nodes never read it. */
  'artifact-locations': 7,
  /** The control key `repository-reset`, which older nodes would ignore. */
  'upstream-reset': 8,
  /** The space `migrations`. Ungated: older nodes never read it. */
  migrations: 7,
  /**
   * TLS between nodes, after which unencrypted connections are rejected, and the control key
   * `cluster/invitations`.
   */
  'node-tls': 7,
  /** The request `restart-check`. */
  'restart-check': 7,
  /** `DISK_CLOCK_CHANNEL`, on which members detect a disk that was rolled back. */
  'disk-clocks': 8,
  /** The map call that a node uses to check whether it has caught up after a pause. */
  'partition-version': 8,
  /** Map reads that carry their caller's confirmation of the primary. */
  'read-witnesses': 10,
  /** Proxies with `exclusive`, which older nodes would ignore. */
  'exclusive-groups': 9,
  /** Moves that take majorities out of minority zones. An older voter would undo them. */
  'minority-zones': 10,
  /** Export updates that list deleted entries, which backups of format 2 depend on. */
  'export-deletions': 9,
  /** The field `onDisk` of data directories. Ungated: older nodes keep and ignore it. */
  'missing-directories': 9,
  /** The field `javaVersion` of a deployed slice, which older nodes would ignore. */
  'java-versions': 9,
  /**
   * Tasks: control keys below `platform/task/`, and the request `task-log`. An older leader would
   * roll out a revision without waiting for its task.
   */
  tasks: 9,
  /** Tasks with their own variables or a timeout, which older nodes would run without them. */
  'task-settings': 10,
  /** Grants of `view`. Older nodes ignore them, and would not remove them with their subject. */
  'view-grants': 10,
  /** Routes for the hosts `internal:<environment>`. */
  'internal-routes': 9,
  /** Slices with `metrics`, which older nodes would not offer to Prometheus. */
  'instance-metrics': 9,
  /** Proxies with `prefetch`, which older nodes would ignore. */
  'pom-prefetch': 11,
  /** Control keys below `platform/approval/`, which older nodes would not keep up to date. */
  approvals: 11,
  /** Certificates from an ACME authority: control keys below `acme/`. */
  acme: 11,
  /** The partition key `held-back` of the space `mirror`. Ungated: older nodes never read it. */
  'held-back-names': 11,
  /** Orders for the repository's host, whose TLS-ALPN-01 challenge older nodes cannot answer. */
  'repository-certificate': 12,
  /** The field `isRenewalRequested` of a certificate, which an older leader would ignore. */
  'requested-renewals': 12,
  /** Orders for the names in `hosts`, which older nodes would neither validate nor serve. */
  'repository-aliases': 13,
  /** Tokens with `oldSha256`, which older nodes would reject, together with their user. */
  'token-overlap': 13,
  /** Control keys below `acme/url/`. Ungated: older nodes never read them. */
  'acme-account-urls': 13,
  /** Control keys below `access/sign-in-link/`. Ungated: older nodes never read them. */
  'sign-in-links': 13,
  /** Backups of format 3, which would make an older node's backup schedule fail. */
  'encrypted-users': 13,
  /** `isRestored` in records. Ungated: an older node's cleanup just removes the version again. */
  'restored-versions': 13,
  /** `expiresEarly` in the trash, and the schedule `build-limit:`. Ungated: older nodes ignore both. */
  'hourly-build-limit': 13,
  /** `sealedMs` and `activeMs` in file records. Ungated: older nodes keep and ignore both. */
  'release-seals': 13,
  /** The control key `platform/hold`, despite which an older leader would start applications. */
  'restore-hold': 13,
  /** Claims on `<organisation>.*`, and `isBuilt` in records. Ungated: older nodes ignore both. */
  'organisation-claims': 13,
  /** The request `copy-data`, the `copy` of a data directory, and slices with `backup`. */
  'data-copies': 13,
  /** `failOn` in stage records. Ungated: older nodes keep it, and check what the request names. */
  'stage-gates': 13,
  /** `READ_LEASE_CHANNEL`. Older nodes neither grant leases nor confirm withdrawals. */
  'read-leases': 13,
  /** Repositories with `readOnly` or the newer cleanup rules, which older nodes would ignore. */
  'retention-settings': 13,
  /** The `plan` of an apply, which an older node would ignore. */
  plans: 13,
} as const

export type Feature = keyof typeof FEATURES

/** The level of the first release, whose nodes announce nothing. */
export const FIRST_LEVEL = 1

/**
 * The level of `PREVIOUS_RELEASE`. A node serves nothing until its cluster has reached it, so
 * features up to this level need no gate.
 */
export const FLOOR_LEVEL = 12

/** The level of this release, which supports all features above. */
export const LEVEL = Math.max(FIRST_LEVEL, ...Object.values(FEATURES))
