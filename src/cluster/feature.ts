/**
 * Everything that nodes send and that nodes of the first release do not know: commands of the log,
 * control keys, channels, kinds of messages, records. Each has the level of the first program that
 * knows it. A new one gets a name here, with the level after the last release's, and is sent only
 * when `ReplicatedControlStore.isKnownByAll` says so; it may arrive at any time.
 */
export const FEATURES = {
  /** The command `add` in a format that forgets what an earlier node of that name had announced. */
  'fresh-member': 2,
  /**
   * Applications and services: control keys below `platform/`, and the channel for the status of
   * instances.
   */
  instances: 2,
  /** Calls between instances on different nodes: a channel of their own. */
  calls: 2,
  /** Remote repositories that were added by command: control keys below `repository/`. */
  repositories: 2,
  /** Repositories of every type there, with all settings, and the switch for all remote ones. */
  'repository-settings': 3,
  /** Routes that instances register: control keys below `platform/route`. Routes with a host. */
  routes: 4,
  /** Tokens whose requests are noted for a closed site. */
  mirrors: 2,
  /** The cluster's signing key and the keys that it trusts: control keys below `mirror/`. */
  'mirror-keys': 5,
  /** The 404s and version lists of recorded builds, under keys that older nodes never read. */
  'mirror-answers': 5,
  /** Two versions of an application side by side. */
  canaries: 4,
  /** The audit log in the space `audit`. Webhooks are sent at once: older nodes ignore them. */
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
  /** Slices with a name of their own or a `stop_timeout`. */
  'slice-options': 8,
  /** Control keys below `platform/old-secret/`. Written at once: older nodes never read them. */
  'secret-versions': 8,
  /** Control keys below `platform/directories/`, which an older leader would not keep current. */
  'data-directories': 8,
  /** Control keys below `platform/retained/`. Written at once: older nodes never read them. */
  'retained-data': 8,
  /** `min_healthy_time`, and `healthyMs` in reports. Sent at once: older nodes just do not wait. */
  'healthy-time': 5,
  /** Settings of remote repositories: tokens, statuses for missing files, checksum overrides. */
  'upstream-settings': 5,
  /** Calls that export partitions, the pause of blob deletion, control keys below `backup/`. */
  backup: 5,
  /** Writes that remove tombstones. */
  purge: 5,
  /** The messages with which a replica that is far behind compares ranges of keys. */
  'range-hashes': 5,
  /** The channel on which replicas compare and repair their records. */
  'record-repair': 5,
  /** Slices with a range of instances, the autoscaler's decisions, and its request for load. */
  autoscaling: 5,
  /** Blueprints with `[caches]`. The processes of the caches agree among themselves on the rest. */
  'cache-settings': 5,
  /** Services with a descriptor, `[services]` in blueprints, `platform/{placement,cleanup}/`. */
  'service-descriptors': 5,
  /**
   * The data of services in their own processes: their spaces, and control keys below `service/`.
   */
  'service-data': 5,
  /** Grants, trust rules, users, tokens with limits, and the last uses of tokens. */
  access: 5,
  /** The tokens that CI jobs get in exchange for their own. */
  'job-token-exchange': 6,
  /** Grants on one artifact. Older nodes cannot parse them, and so grant nothing by them. */
  'artifact-grants': 6,
  /** Learners and exclusions in the partition table (its format 2), and `MOVE_CHANNEL`. */
  moves: 5,
  /** References of chunks, offloaded ones too; generations of manifests; all calls about them. */
  'chunk-references': 5,
  /** Control keys below `platform/min-version/`, and so blocks, quotas and clean-up rules. */
  'min-version': 5,
  /** The trash and download counts. Written at once, under keys that older nodes never read. */
  'trash-and-downloads': 5,
  /** Control keys below `downloads/unwritten/`. Written at once: older nodes never read them. */
  'unwritten-downloads': 6,
  /** The request `indexer`. The space `search` is written at once: older nodes never read it. */
  search: 5,
  /** `FORMATION_CHANNEL`. Sent at once: older nodes drop it, and wait for no founder. */
  formation: 6,
  /** The refusal `duplicate`. Sent at once: older nodes take it for malformed, and dial again. */
  duplicates: 6,
  /** The control key `cluster/object-store-leases`. Written at once: older nodes never read it. */
  'object-store-leases': 6,
  /** Pages of an export that name damaged entries. Sent at once: older nodes refuse them. */
  'export-damage': 6,
  /** The command `encrypt`, encrypted values in the control state, and snapshots of format 2. */
  encryption: 6,
  /** The request `jobs`. Sent at once: older nodes refuse it, and count as silent. */
  jobs: 6,
  /** Hosted files with the date of another server: older nodes would clean them up as unused. */
  'file-history': 6,
  /** Tokens that are the user name and password of another server's account. */
  'kept-passwords': 6,
  /** Changed secrets of blueprints for services: control keys below `platform/client-key/`. */
  'client-keys': 6,
  /** The question `diagnostics`. Sent at once: older nodes do not answer it. */
  diagnostics: 6,
  /** Repositories of the type `cache`, which older nodes would take for proxy repositories. */
  'build-caches': 6,
  /** Groups with `challengeAnonymous`, which older nodes would ignore. */
  'group-challenges': 7,
  /** Users with a password here, and the control key `access/local-users`. */
  'local-users': 7,
  /** Disabled and unlocked users, and the creator of a token with limits. */
  offboarding: 8,
  /** The control key `access/tokens-required`, which older nodes would ignore. */
  'required-tokens': 8,
  /** The request `start-backup`. Sent at once: older nodes reject it. */
  'backup-requests': 8,
  /** The keys `event:` and `removal:` of artifacts. Written at once: older nodes never read them. */
  'artifact-events': 7,
  /** Stages, which need a node to tell of backups. Older ones ignore what `promote` reserves. */
  stages: 7,
  /** The marker of a `stage run`. Older nodes would reject its token, or release its uploads. */
  'stage-runs': 8,
  /** The space `claims`, and `isBrought` in records. Written at once: older nodes ignore both. */
  claims: 7,
  /** The request `locations`. The space of that name is written at once: older nodes never read it. */
  'artifact-locations': 7,
  /** The control key `repository-reset`, which older nodes would ignore. */
  'upstream-reset': 8,
  /** The space `migrations`. Written at once: older nodes never read it. */
  migrations: 7,
  /** TLS between nodes, after which the clear form is refused. The key `cluster/invitations`. */
  'node-tls': 7,
  /** The request `restart-check`. */
  'restart-check': 7,
  /** `DISK_CLOCK_CHANNEL`, on which members detect a disk that was rolled back. */
  'disk-clocks': 8,
  /** The map call with which a node finds out whether it has caught up after a pause. */
  'partition-version': 8,
  /** Proxies with `exclusive`, which older nodes would ignore. */
  'exclusive-groups': 9,
  /** Updates of an export that name deleted entries, and so backups of format 2. */
  'export-deletions': 9,
  /** The field `onDisk` of data directories. Written at once: older nodes keep and ignore it. */
  'missing-directories': 9,
} as const

export type Feature = keyof typeof FEATURES

/** The level of the first release, whose nodes announce nothing. */
export const FIRST_LEVEL = 1

/** The level of this program, which knows everything above. */
export const LEVEL = Math.max(FIRST_LEVEL, ...Object.values(FEATURES))
