/** Security checks: TLS, encryption at rest, keys, anonymous access, tokens and private groups. */
import { roughDuration } from '../../base/duration.ts'
import { shellWord } from '../../base/shell-word.ts'
import { claimedOrganisations } from './claim-checks.ts'
import type { Facts } from './facts.ts'
import {
  type Finding,
  good,
  notChecked,
  OLD_SERVER,
  onEachNode,
  orGood,
  problem,
  THEN_RESTART,
  warning,
  withResponse,
} from './finding.ts'
import { describeEncryption, describeSecretChange } from './keys.ts'

/**
 * Remaining validity below which to warn. Automatic renewal starts a month before expiry, so
 * several attempts have failed by then.
 */
const CERTIFICATE_WARNING_MS = 14 * 86_400_000

export function checkTls(facts: Facts): Finding[] {
  const next = `set public_url and auto_https = true, or tls_certificate and tls_key, ${THEN_RESTART}`
  return onEachNode(facts, ({ certificateEndsMs, isLocalOnly, autoHttps }) => {
    if (certificateEndsMs !== undefined) {
      const renew =
        'replace the tls_certificate and tls_key files, wait a minute, then: aether doctor'
      return certificateFinding(certificateEndsMs - facts.nowMs, renew)
    }
    // The check `certificates` reports on the listener's certificate.
    if (autoHttps?.isOwnPortLocal) return good(`other machines need TLS, at ${autoHttps.url}`)
    if (autoHttps !== undefined) {
      const close = `remove the setting host, ${THEN_RESTART}. Or close that port in a firewall`
      return warning(`beside ${autoHttps.url}, the node's own port is open without TLS`, close)
    }
    if (facts.url.startsWith('https:')) return good(`TLS terminates at the proxy ${facts.url}`)
    if (isLocalOnly) return good('no TLS, but only local connections are accepted')
    const orProxy =
      'If a reverse proxy already provides TLS, run the check through that proxy instead: aether doctor --server https://<proxy>'
    return problem('no TLS, so tokens are sent unencrypted', `${next}. ${orProxy}`)
  })
}

export function checkClusterTls(facts: Facts): Finding[] {
  if (facts.cluster.ok && facts.cluster.value.members.length === 1) return []
  const settings = 'tls_certificate, tls_key and tls_authority in [cluster]'
  return onEachNode(facts, ({ clusterCertificateEndsMs: endsMs }) => {
    if (endsMs === undefined)
      return good('no cluster certificate is configured, so none can expire')
    const renew = `renew the certificate files (${settings}), wait a minute, then run: aether doctor`
    return certificateFinding(endsMs - facts.nowMs, renew)
  })
}

function certificateFinding(remainingMs: number, next: string): Finding {
  if (remainingMs <= 0)
    return problem(`the certificate expired ${roughDuration(-remainingMs)} ago`, next)
  const summary = `the certificate expires in ${roughDuration(remainingMs)}`
  return remainingMs < CERTIFICATE_WARNING_MS ? warning(summary, next) : good(summary)
}

export function checkEncryption({ cluster, diagnostics }: Facts): Finding[] {
  return withResponse(cluster, ({ keys, hasQuorum }) => {
    if (keys === undefined) return [OLD_SERVER]
    if (!hasQuorum) return [notChecked('the cluster has no quorum', 'aether cluster status')]
    const { keyId, nextKeyId, waitingFor, withPreviousKey } = keys.encryption
    const summary = describeEncryption(keys.encryption)
    if (nextKeyId !== undefined) {
      const severity = keyId === undefined ? problem : warning
      return [severity(summary, `give every node the same encryption_key_file, ${THEN_RESTART}`)]
    }
    if (keyId === undefined) {
      const createKeyCommand = '(umask 077; openssl rand -hex 32 > encryption.key)'
      const next = `create a key with ${createKeyCommand}. Copy encryption.key to every node. Set encryption_key_file to the path of that file, ${THEN_RESTART}`
      if (diagnostics.ok && diagnostics.value.hasSecrets === false) {
        return [warning('passwords and application secrets would be stored unencrypted', next)]
      }
      return [problem('secrets are stored unencrypted', next)]
    }
    if (waitingFor.length > 0) return [notChecked(summary, 'aether cluster status')]
    if (withPreviousKey.length === 0) return [good(summary)]
    return [warning(summary, `remove previous_encryption_key_file, ${THEN_RESTART}`)]
  })
}

export function checkKeys(facts: Facts): Finding[] {
  const { cluster, diagnostics } = facts
  const findings = onEachNode(facts, ({ openKeyFiles }) =>
    openKeyFiles.map((file) =>
      problem(`other users can read ${file}`, `chmod 600 ${shellWord(file)}`),
    ),
  )
  const secret = cluster.ok ? cluster.value.keys?.secret : undefined
  const change = secret && describeSecretChange(secret)
  if (secret !== undefined && change !== undefined) {
    const step =
      secret.waitingFor.length > 0
        ? 'give every node the new secret_file'
        : 'remove previous_secret_file'
    findings.push(warning(`the cluster's secret: ${change}`, `${step}, ${THEN_RESTART}`))
  }
  for (const name of diagnostics.ok ? diagnostics.value.oldS3Keys : []) {
    findings.push(
      warning(
        `the old S3 key of ${name} still works`,
        `aether files retire-key ${shellWord(name)}`,
      ),
    )
  }
  // `checkIsolation` reports the applications that can read the keys.
  const { notes = [], exposed = [] } = (diagnostics.ok && diagnostics.value.isolation) || {}
  if (notes.length + exposed.length > 0) return findings
  return orGood(findings, 'other users cannot read the encryption, TLS, backup and cluster keys')
}

export function checkAnonymousAccess(facts: Facts): Finding[] {
  const bySettings = onEachNode(facts, ({ anonymous }) => {
    if (anonymous === 'none') return []
    return anonymous === 'read'
      ? warning('anyone may read without a token', `set anonymous_read = false, ${THEN_RESTART}`)
      : problem(
          'require_tokens is false, so anyone can deploy and delete without a token if they connect from localhost, or through a proxy that adds no forwarding headers',
          'aether access require-tokens',
        )
  })
  const byGrants = withResponse(facts.grants, ({ grants, artifactGrants = [] }) => {
    const anonymousGrants = [...grants, ...artifactGrants].filter(
      ({ subject }) => subject === 'anonymous',
    )
    if (anonymousGrants.length === 0) return []
    const actions = [...new Set(anonymousGrants.map(({ action }) => action))].join(', ')
    const severity = actions === 'read' ? warning : problem
    const next =
      'list the grants: aether access list anonymous. Then revoke each action: aether access revoke anonymous <action>'
    return [severity(`grants allow these actions without a token: ${actions}`, next)]
  })
  return orGood([...bySettings, ...byGrants], 'every request needs a token')
}

export function checkTokens({ tokens }: Facts): Finding[] {
  return withResponse(tokens, (listed) => {
    const permanent = listed.tokens.filter(({ expiresMs }) => expiresMs === undefined)
    if (permanent.length === 0) return [good('every token has an expiry date')]
    const names = permanent.map(({ name, role }) => `${name} (${role})`).join(', ')
    if (permanent.length === 1 && permanent[0]?.role === 'admin')
      return [
        good(`every token expires except ${names}; Aether requires one permanent admin token`),
      ]
    const next =
      'keep one permanent admin token. For every other token, create a replacement that expires: aether token create <new> --role <role> --expires 90d. Then revoke the old token: aether token revoke <old>'
    return [warning(`these tokens never expire: ${names}`, next)]
  })
}

/** Checks that `private_groups` is set. Only a server with proxies risks dependency confusion. */
export function checkPrivateGroups(facts: Facts): Finding[] {
  return withResponse(facts.repositories, ({ repositories }) => {
    if (repositories.every(({ type }) => type !== 'proxy')) return []
    return onEachNode(facts, ({ settings }) => {
      const setting = Object.entries(settings).find(([name]) => /^private[_-]?groups$/i.test(name))
      const [, value = ''] = setting ?? []
      const groups = String(value)
      if (groups !== '') return good(`upstreams are never queried for ${groups}`)
      const claims = facts.claims.ok ? facts.claims.value.claims : []
      const next = `set private_groups = ["com.example"], ${THEN_RESTART}`
      return (
        claimedOrganisations(claims) ??
        warning('upstreams are also queried for your own groupIds', next)
      )
    })
  })
}
