import { constants, readFileSync, statSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import * as z from 'zod'
import type { NodeId } from '../../base/ids.ts'
import { NODE_NAME } from '../../base/names.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { shellWord } from '../../base/shell-word.ts'
import { errorMessage } from '../../base/text.ts'
import type { Peering } from '../../cluster/peering.driver.ts'
import { parseAddress, SECRET_BYTES_MIN } from '../../cluster/wire/index.ts'
import { boolean, durationWithUnit } from '../../slice/index.ts'
import { isWildcard } from '../access/guard.ts'
import { ClusterCertificates, type ClusterSettingError } from './cluster-certificates.ts'

/** The validated `[cluster]` section, with the contents of its files. */
export type ClusterConfig = Peering & {
  /** Path of the secret file, set only if other users of this machine can read it. */
  readonly openSecretFile: string | undefined
  /** Whether `listen` was set explicitly, rather than taken from the peers or the default. */
  readonly isListenGiven: boolean
  /** Paths of the secret files and the TLS key file. */
  readonly keyFiles: readonly string[]
  readonly servesIsolated: boolean
}

/**
 * A cluster, node or zone name: short enough for log lines and keys, and safe in every file system
 * and tool.
 */
export const Name = z
  .string()
  .regex(NODE_NAME, 'must be at most 63 lowercase letters, digits and -')

export const Address = z.string().refine((text) => isAddress(text), 'must be host:port')

/**
 * A zone name. Clouds use many formats, such as `PHX-AD-1`, so any Kubernetes label is accepted.
 */
export const Zone = z
  .string()
  .transform((text) => text.toLowerCase().replace(/[_.]/g, '-'))
  .pipe(Name)

/**
 * The peer table. An environment variable gives it as a string:
 * `n1=10.0.0.1:8090,n2=10.0.0.2:8090`.
 */
const Peers = z.preprocess(
  (input, { issues }) => {
    if (typeof input !== 'string') return input
    const entries = input
      .split(/[\s,]+/)
      .filter(Boolean)
      .map((entry) => entry.split('='))
    const peers = Object.fromEntries(entries)
    const hasUniqueIds = Object.keys(peers).length === entries.length
    if (hasUniqueIds && entries.every(({ length }) => length === 2)) return peers
    const message = 'must list each node once, like "n1=host1:8090,n2=host2:8090"'
    issues.push({ code: 'custom', message, input })
    return z.NEVER
  },
  z.record(Name, Address),
)

/** Schema of the `[cluster]` section. */
export const ClusterSection = z.strictObject({
  /** The cluster's name. Nodes with a different cluster name are rejected. */
  name: Name.default('aether'),
  /** This node's permanent name, which is stored in its data directory. */
  id: Name,
  /**
   * `host:port` at which the other nodes reach this one. If this is set and the data directory is
   * empty, the node waits until you run `aether cluster init` or `aether cluster join`. It does not
   * wait for these commands if the setting `join` or `auto_join` is enabled.
   */
  advertise: Address.optional(),
  /** A file with at least 32 bytes, the same on all nodes. */
  secretFile: z.string().min(1),
  /** A file with the previous secret, which is also accepted during rotation. */
  previousSecretFile: z.string().min(1).optional(),
  /** Waits to be added to an existing cluster instead of forming one. */
  join: z._default(boolean(), false),
  /**
   * Forms the cluster automatically from nodes that all have the same `peers`. If no node knows of
   * an existing cluster, one node creates it. The other nodes then join. This never removes or
   * replaces a member.
   */
  autoJoin: z._default(boolean(), false),
  /**
   * The address to listen on for connections from other nodes. The default is `advertise`, this
   * node's entry in `peers`, or `127.0.0.1:8090`. If the default is a host name that this machine,
   * unlike other machines, resolves to loopback, the node listens on all addresses.
   */
  listen: Address.optional(),
  /** The node's rack or site. Replicas and instances are spread over the zones. */
  zone: Zone.optional(),
  /** How long a member may be down before its replicas are rebuilt. The default is 30 minutes. */
  replaceAfter: z.optional(durationWithUnit('must be a duration such as "30m"')),
  /**
   * Serves releases while this node cannot reach a majority. It then may serve files that have been
   * deleted or blocked, and accept tokens that have been revoked.
   */
  serveIsolated: z._default(boolean(), false),
  /**
   * A PEM certificate file for mutual TLS between nodes. Without a certificate, nodes encrypt their
   * traffic with the cluster secret. If the certificate has `extendedKeyUsage`, that extension must
   * include `serverAuth` and `clientAuth`. A renewed certificate is reloaded within ten seconds.
   */
  tlsCertificate: z.string().min(1).optional(),
  /** A PEM file with that certificate's key. */
  tlsKey: z.string().min(1).optional(),
  /** A PEM file with the authority that signs the certificates of all nodes. */
  tlsAuthority: z.string().min(1).optional(),
  /**
   * The addresses of the founding nodes, each as `<id> = "host:port"`. On a joining node, list the
   * members to contact instead. With `auto_join`, list all nodes. In an environment variable, write
   * `n1=host1:8090,n2=host2:8090`. If `advertise` is set, this list is used only to find members
   * whose address has changed. A node that lists only itself waits as with `advertise`.
   */
  peers: Peers.optional(),
})

/**
 * Maximum number of founding nodes. More than five voters slow down every decision for little gain
 * in fault tolerance, so further nodes join as learners.
 */
const FOUNDERS_MAX = 5

const LISTEN_DEFAULT = '127.0.0.1:8090'

/**
 * Validates the section as a whole and reads its files. Their paths are relative to the directory
 * of the settings file `file`.
 */
export function readClusterConfig(
  section: z.output<typeof ClusterSection>,
  file: string,
): Result<ClusterConfig, ClusterSettingError> {
  const { name, advertise, join, autoJoin, zone, replaceAfter } = section
  const needsPeers = advertise === undefined || autoJoin
  if (needsPeers && section.peers === undefined) {
    const detail =
      'cluster.peers is missing: add it and list the nodes. ' +
      'Alternatively, remove [cluster]. Then run aether cluster init or aether cluster join'
    return err({ setting: 'peers', detail })
  }
  const id = section.id as NodeId
  const peers = new Map(
    Object.entries(section.peers ?? {}).map(([peer, address]) => [peer as NodeId, address]),
  )
  if (advertise !== undefined) peers.set(id, advertise)
  // With no other founder to ask, a first start looks like the loss of a grown cluster's disk.
  const needsEnrollment = (advertise !== undefined || peers.size === 1) && !join && !autoJoin
  const ownAddress = peers.get(id)
  const listen = section.listen ?? ownAddress ?? LISTEN_DEFAULT
  const address = ownAddress ?? listen
  const problem = findPeerProblem({ id, join, autoJoin, needsEnrollment, peers })
  if (problem !== undefined) return err({ setting: 'peers', detail: problem })
  if (isWildcard(parseAddress(address)?.host ?? '')) {
    const needs =
      advertise === undefined ? `cluster.peers needs ${id} =` : 'cluster.advertise needs'
    const detail = `the other nodes cannot reach ${address}: ${needs} "host:port" with an address of this machine`
    return err({ detail })
  }
  const directory = dirname(resolve(file))
  const secretFile = resolve(directory, section.secretFile)
  const secret = readSecret('secret_file', secretFile)
  if (!secret.ok) return secret
  const previousSecret = readPreviousSecret(section, directory)
  if (!previousSecret.ok) return previousSecret
  const openSecretFile = isReadableByOthers(secretFile) ? secretFile : undefined
  const tls = readTls(section, directory)
  if (!tls.ok) return tls
  const keyFiles = [section.secretFile, section.previousSecretFile, section.tlsKey]
    .filter((path) => path !== undefined)
    .map((path) => resolve(directory, path))
  return ok({
    name,
    id,
    secret: secret.value,
    previousSecret: previousSecret.value,
    openSecretFile,
    keyFiles,
    servesIsolated: section.serveIsolated,
    join,
    autoJoin,
    needsEnrollment,
    listen,
    isListenGiven: section.listen !== undefined,
    address,
    peers,
    zone,
    replaceAfterMs: replaceAfter,
    tls: tls.value,
  })
}

type PeerSettings = Pick<ClusterConfig, 'id' | 'join' | 'autoJoin' | 'needsEnrollment' | 'peers'>

function findPeerProblem(settings: PeerSettings): string | undefined {
  const { id, join, autoJoin, needsEnrollment, peers } = settings
  if (autoJoin && !peers.has(id)) {
    return (
      `cluster.peers has no entry for this node, ${id}; with auto_join, ` +
      'every node must list all nodes there, including itself'
    )
  }
  if (!join && !peers.has(id)) {
    return (
      `cluster.peers has no entry for this node: add ${id} = "host:port". ` +
      'Or, to join an existing cluster, set join = true'
    )
  }
  if (join && [...peers.keys()].every((peer) => peer === id)) {
    return 'cluster.peers lists no other node: with join = true, it must list at least one existing cluster member'
  }
  const isFounder = !join && !autoJoin && !needsEnrollment
  if (isFounder && peers.size > FOUNDERS_MAX) {
    return (
      `cluster.peers has ${peers.size} nodes; at most ${FOUNDERS_MAX} can form a new cluster, ` +
      'and the rest must join later'
    )
  }
  if (new Set(peers.values()).size < peers.size) return 'cluster.peers has a duplicate address'
  return undefined
}

/**
 * Reports whether `text` is `host:port`. Port 0 is invalid, because other nodes must know the port.
 */
function isAddress(text: string): boolean {
  const address = parseAddress(text)
  return address !== undefined && address.port > 0
}

function readPreviousSecret(
  { previousSecretFile }: z.output<typeof ClusterSection>,
  directory: string,
): Result<Uint8Array | undefined, ClusterSettingError> {
  if (previousSecretFile === undefined) return ok(undefined)
  return readSecret('previous_secret_file', resolve(directory, previousSecretFile))
}

function readSecret(setting: string, path: string): Result<Uint8Array, ClusterSettingError> {
  const file = readFile(setting, path)
  if (!file.ok) return file
  // Editors and `echo` add trailing white space, which may differ between machines.
  const secret = Buffer.from(file.value.toString('latin1').trimEnd(), 'latin1')
  if (secret.length >= SECRET_BYTES_MIN) return ok(secret)
  return err({
    detail: `the secret in ${path} is ${secret.length} bytes long, but must be at least ${SECRET_BYTES_MIN}: generate one with \`(umask 077; openssl rand -hex 32 > ${shellWord(path)})\` and copy it to every node`,
  })
}

/**
 * Reports whether other users can read the file. As in PostgreSQL, a file owned by root may be
 * group-readable, because Kubernetes mounts secrets that way.
 */
export function isReadableByOthers(path: string): boolean {
  const { mode, uid } = statSync(path)
  const { S_IRGRP, S_IROTH } = constants
  const forbiddenBits = uid === 0 ? S_IROTH : S_IRGRP | S_IROTH
  return (mode & forbiddenBits) !== 0
}

function readTls(
  section: z.output<typeof ClusterSection>,
  directory: string,
): Result<Peering['tls'], ClusterSettingError> {
  const { tlsCertificate, tlsKey, tlsAuthority } = section
  const paths = [tlsCertificate, tlsKey, tlsAuthority]
  if (paths.every((path) => path === undefined)) return ok(undefined)
  if (tlsCertificate === undefined || tlsKey === undefined || tlsAuthority === undefined) {
    const detail =
      'cluster.tls_certificate, cluster.tls_key and cluster.tls_authority must be set together'
    return err({ setting: 'tls_certificate', detail })
  }
  const files = { certificate: tlsCertificate, key: tlsKey, authority: tlsAuthority }
  return ClusterCertificates.read({ ...files, directory })
}

function readFile(setting: string, path: string): Result<Buffer, ClusterSettingError> {
  try {
    return ok(readFileSync(path))
  } catch (cause) {
    return err({ setting, detail: `cluster.${setting}: ${errorMessage(cause)}` })
  }
}
