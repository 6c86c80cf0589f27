/** Decides which hosts get a certificate, and whether the cluster may order any. Does no I/O. */
import { isIP } from 'node:net'
import type { CertificateObstacle } from '../../api-types/certificates.ts'
import { ORDER_COMMAND } from '../../api-types/certificates-text.ts'
import { ownValue } from '../../base/own-value.ts'
import { shellWord } from '../../base/shell-word.ts'
import { BUNDLED_ROUTER, type HttpsReport, type RouteHost } from '../../platform/index.ts'
import type { HostRecord } from './records.ts'

/** Everything that the orders and the hosts' statuses depend on. */
export type Survey = {
  readonly hosts: readonly RouteHost[]
  readonly nodes: readonly SurveyedNode[]
  /** The authority in this node's settings, if ACME is on. */
  readonly directory: string | undefined
  /** Reports whether the authority may see a name. */
  readonly acceptsName: (host: string) => boolean
  readonly records: ReadonlyMap<string, HostRecord>
  readonly isKnownByAll: boolean
  readonly isRouterOutdated: boolean
  /** Whether the cluster has used this authority before, which needed all nodes and routers. */
  readonly hasAccount: boolean
  /** Whether the server was restored, and no administrator has allowed orders since. */
  readonly isPaused: boolean
  readonly nowMs: number
}

type SurveyedNode = {
  readonly id: string
  readonly isUp: boolean
  /** Undefined if the node has not reported, or is older than 0.10.0. */
  readonly https: HttpsReport | undefined
}

/** Returns the hosts that should have a certificate of the authority. */
export function hostsToOrder(survey: Survey): string[] {
  return survey.hosts
    .filter((it) => !findExclusion(it, survey) && fileExpiryMs(it.host, survey) === undefined)
    .map(({ host }) => host)
}

/** Reports whether any node has ACME turned on. */
export function isAutomatic({ directory, nodes }: Survey): boolean {
  return directory !== undefined || nodes.some(({ https }) => https?.acmeDirectory !== undefined)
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
const ON_EVERY_NODE = 'in [routing] of aether.toml on every node, and restart them'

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
  if (!isAutomatic(survey)) {
    return { kind: 'off', reason: 'ACME is off', next: `set acme = true ${ON_EVERY_NODE}` }
  }
  if (!survey.acceptsName(host)) {
    return {
      kind: 'private-name',
      reason: "Let's Encrypt needs a name with a public suffix",
      next: `set acme_directory to your own authority, or ${USE_FILE}`,
    }
  }
  if (isApproved) return undefined
  return {
    kind: 'unapproved',
    reason: 'no administrator has applied or promoted a blueprint with this host',
    next: 'as an administrator, apply a blueprint that has the host in [routing] or route_host',
  }
}

/** Returns why the cluster orders nothing at present, if that is so. */
export function findObstacle(survey: Survey): CertificateObstacle | undefined {
  if (survey.isPaused) {
    return {
      kind: 'restored',
      reason: 'orders are paused, because this server was restored and may be a test copy',
      next: `if this is the production server, run: ${ORDER_COMMAND}`,
    }
  }
  if (!survey.isKnownByAll) {
    const reason = 'orders begin when all nodes have run version 0.10.0 or newer'
    return { kind: 'old-node', reason, next: 'aether cluster status' }
  }
  if (survey.isRouterOutdated) {
    const next = `aether infra upgrade ${shellWord(BUNDLED_ROUTER)}`
    return { kind: 'old-router', reason: 'the router is older than 0.10.0', next }
  }
  return findDisagreement(survey) ?? findMissingRouters(survey)
}

function findDisagreement({ directory, nodes }: Survey): CertificateObstacle | undefined {
  const reported = nodes.filter(({ https }) => https !== undefined)
  const off = reported.filter(({ https }) => https?.acmeDirectory === undefined)
  if (off.length > 0) {
    const next = `set acme = true ${ON_EVERY_NODE}`
    return { kind: 'settings', reason: `ACME is off on ${namesOf(off)}`, next }
  }
  const others = reported.filter(({ https }) => https?.acmeDirectory !== directory)
  if (others.length === 0) return undefined
  const next = `set the same acme_directory ${ON_EVERY_NODE}`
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
