/** Decides which hosts get a certificate, and whether the cluster may order any. Does no I/O. */
import { isIP } from 'node:net'
import { TAKE_OVER_ADVICE } from '../../api-types/backup-pause-text.ts'
import type { CertificateObstacle } from '../../api-types/certificates.ts'
import { ownValue } from '../../base/own-value.ts'
import { BUNDLED_ROUTER, type HttpsReport, type RouteHost } from '../../platform/index.ts'
import type { ChallengeType, HostRecord } from './records.ts'

/** Everything that the orders and the hosts' statuses depend on. */
export type Survey = {
  /** The hosts of routes, and the repository's. */
  readonly hosts: readonly RouteHost[]
  /** Absent without `auto_https` on this node. */
  readonly repository?: SurveyedRepository | undefined
  readonly nodes: readonly SurveyedNode[]
  /** The authority in this node's settings, if ACME is on for routes or for the repository. */
  readonly directory: string | undefined
  /** Whether this node has ACME turned on for the repository alone. */
  readonly isRepositoryOnly?: boolean | undefined
  /** Reports whether the authority may see a name. */
  readonly acceptsName: (host: string) => boolean
  readonly records: ReadonlyMap<string, HostRecord>
  /** Whether the cluster has used this authority before, which needed all nodes and routers. */
  readonly hasAccount: boolean
  /** Whether the server was restored, and no administrator has allowed orders since. */
  readonly isPaused: boolean
  readonly nowMs: number
}

export type SurveyedRepository = {
  readonly url: string
  /** The host of `public_url`. */
  readonly host: string
  /** The further names in the `hosts` of any node. */
  readonly aliases: readonly string[]
  /** Whether its listener is on port 443, where an authority can validate it without a router. */
  readonly hasDefaultPort: boolean
}

type SurveyedNode = {
  readonly id: string
  readonly isUp: boolean
  /** Undefined if the node has not reported. */
  readonly https: HttpsReport | undefined
}

/** Returns the hosts that should have a certificate of the authority. */
export function hostsToOrder(survey: Survey): string[] {
  return survey.hosts
    .filter((it) => !findExclusion(it, survey) && !isServedFromFile(it.host, survey))
    .map(({ host }) => host)
}

function isServedFromFile(host: string, survey: Survey): boolean {
  return !isRepository(host, survey) && (fileExpiryMs(host, survey) ?? 0) > survey.nowMs
}

export function isRepository(host: string, survey: Survey): boolean {
  return host === survey.repository?.host || isAlias(host, survey)
}

/** Reports whether a host is one of the repository's names besides that of `public_url`. */
export function isAlias(host: string, { repository }: Survey): boolean {
  return repository?.aliases.includes(host) ?? false
}

/** Returns the challenges that the cluster may answer for a host, best first. */
export function challengeTypesOf(host: string, survey: Survey): ChallengeType[] {
  if (!isRepository(host, survey) || !survey.repository?.hasDefaultPort) return ['http-01']
  const hasRouter = survey.nodes.some(({ https }) => https?.challenges !== undefined)
  // Port 443 of an application's host may belong to the router.
  const isRouted = survey.hosts.some((it) => it.host === host && it.blueprints.length > 0)
  if (hasRouter && isRouted && isAlias(host, survey)) return ['http-01']
  return hasRouter ? ['tls-alpn-01', 'http-01'] : ['tls-alpn-01']
}

/** Reports whether any node has ACME turned on for routes. */
export function isAutomatic({ directory, isRepositoryOnly, nodes }: Survey): boolean {
  if (directory !== undefined && !isRepositoryOnly) return true
  return nodes.some(({ https }) => https?.acmeDirectory !== undefined)
}

/** Returns when a host's certificate expires among those in `files`, as the router chooses it. */
export function expiryIn(files: HttpsReport['files'], host: string): number | undefined {
  return ownValue(files, host) ?? ownValue(files, host.replace(/^[\w-]+\./, '*.'))
}

/** Returns the earliest expiry of a host's certificate files, if every node has one. */
export function fileExpiryMs(host: string, { nodes }: Survey): number | undefined {
  const expiries = nodes.flatMap(({ https }) => (https ? [expiryIn(https.files, host)] : []))
  const isEverywhere = expiries.length > 0 && expiries.every((it) => it !== undefined)
  return isEverywhere ? Math.min(...expiries) : undefined
}

const USE_FILE = 'add a certificate file to certificates in [routing] of aether.toml'
const USE_OWN_FILES = 'replace auto_https with tls_certificate and tls_key'
const DROP_ALIAS = 'remove the name from hosts if no client uses it with HTTPS'
const ON_EVERY_NODE = 'aether.toml on every node, and restart them'
const TURN_ON = `set acme = true in [routing] of ${ON_EVERY_NODE}`

/** Returns why no certificate is ever ordered for a host, if that is so. */
export function findExclusion(
  { host, isApproved }: RouteHost,
  survey: Survey,
): CertificateObstacle | undefined {
  if (host.startsWith('*')) {
    return { kind: 'wildcard', reason: 'a wildcard needs a DNS challenge', next: USE_FILE }
  }
  if (isIP(host) !== 0) {
    return { kind: 'address', reason: 'it is an address', next: 'give the route a host name' }
  }
  if (!isAutomatic(survey) && !isRepository(host, survey)) {
    return { kind: 'off', reason: 'ACME is off', next: TURN_ON }
  }
  if (!survey.acceptsName(host)) {
    const useFiles = isRepository(host, survey) ? USE_OWN_FILES : USE_FILE
    const otherwise = isAlias(host, survey) ? DROP_ALIAS : useFiles
    return {
      kind: 'private-name',
      reason: "Let's Encrypt needs a name with a public suffix",
      next: `set acme_directory to your own authority, or ${otherwise}`,
    }
  }
  if (isApproved || isRepository(host, survey)) return undefined
  return {
    kind: 'unapproved',
    reason: 'no administrator has applied or promoted a blueprint with this host',
    next: 'as an administrator, apply a blueprint that has the host in [routing] or route_host',
  }
}

/** Returns why the cluster orders nothing for a host at present, if that is so. */
export function findObstacle(host: string, survey: Survey): CertificateObstacle | undefined {
  if (survey.isPaused) {
    return {
      kind: 'restored',
      reason: 'orders are paused, because this server was restored and may be a test copy',
      next: TAKE_OVER_ADVICE,
    }
  }
  const { repository } = survey
  if (repository && isRepository(host, survey)) return findRepositoryObstacle(repository, survey)
  return findDisagreement(survey) ?? findMissingRouters(survey)
}

/** Requires all nodes until `public_url` has a certificate. Later, a node may be down. */
function findRepositoryObstacle(
  { url, host, hasDefaultPort }: SurveyedRepository,
  survey: Survey,
): CertificateObstacle | undefined {
  const { nodes, directory, records } = survey
  const isRenewal = records.get(host)?.certificate !== undefined
  const needed = nodes.filter(({ isUp }) => isUp || !isRenewal)
  const silent = needed.filter(({ isUp, https }) => !isUp || https === undefined)
  if (silent.length > 0) {
    const reason = `the order waits for ${namesOf(silent)}`
    return { kind: 'settings', reason, next: 'aether cluster status' }
  }
  const others = needed.filter(({ https }) => {
    return https?.repository?.url !== url || https.repository.acmeDirectory !== directory
  })
  if (others.length > 0) {
    const reason = `auto_https, public_url or acme_directory differs on ${namesOf(others)}`
    return { kind: 'settings', reason, next: `set the same values in ${ON_EVERY_NODE}` }
  }
  if (hasDefaultPort) return undefined
  const missing = findMissingRouters(survey)
  if (missing === undefined) return undefined
  const reason = `${missing.reason}, since public_url is not on port 443`
  return { ...missing, reason, next: ROUTER_NEEDED }
}

const ROUTER_NEEDED = `remove the port from public_url, or let the router listen on port 80, and apply a blueprint that requires ${BUNDLED_ROUTER}`

function findDisagreement({ directory, nodes }: Survey): CertificateObstacle | undefined {
  const reported = nodes.filter(({ https }) => https !== undefined)
  const off = reported.filter(({ https }) => https?.acmeDirectory === undefined)
  if (off.length > 0) {
    return { kind: 'settings', reason: `ACME is off on ${namesOf(off)}`, next: TURN_ON }
  }
  const others = reported.filter(({ https }) => https?.acmeDirectory !== directory)
  if (others.length === 0) return undefined
  const next = `set the same acme_directory in ${ON_EVERY_NODE}`
  return { kind: 'settings', reason: `acme_directory differs on ${namesOf(others)}`, next }
}

/** Requires all routers for the first order. Later one is enough, so renewals survive an outage. */
function findMissingRouters({ nodes, hasAccount }: Survey): CertificateObstacle | undefined {
  const missing = nodes.filter(({ isUp, https }) => !isUp || https?.challenges === undefined)
  const isUnknown = missing.some(({ isUp, https }) => isUp && https === undefined)
  const isTolerated = hasAccount && !isUnknown && missing.length < nodes.length
  if (missing.length === 0 || isTolerated) return undefined
  const reason = `orders wait for the router on ${namesOf(missing)}`
  return { kind: 'no-router', reason, next: 'aether infra list' }
}

function namesOf(nodes: readonly SurveyedNode[]): string {
  return nodes.map(({ id }) => id).join(', ')
}
