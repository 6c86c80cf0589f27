/** Whether a trust rule names whose jobs it means. A public CI service issues tokens to anyone. */

import type { TrustRule } from '../../../api-types/trust.ts'
import { shellWord } from '../../../base/shell-word.ts'

/** A value without `*`: `acme*` also matches `acme-evil`. */
const WHOLE = /^[^*]+$/

/** A path whose first part, the owner, is whole. */
const OWNED_PATH = /^[^*/]+(?:\/|$)/

type PublicIssuer = {
  /** The claims that identify a project or its owner, with the patterns by which they do. */
  readonly identifying: Readonly<Record<string, RegExp>>
  readonly example: string
}

const PUBLIC_ISSUERS: ReadonlyMap<string, PublicIssuer> = new Map<string, PublicIssuer>([
  [
    'https://token.actions.githubusercontent.com',
    {
      // Not `job_workflow_ref` or `actor`: a stranger's job can call your workflow, or be started
      // by your comment.
      identifying: {
        repository: OWNED_PATH,
        repository_id: WHOLE,
        repository_owner: WHOLE,
        repository_owner_id: WHOLE,
        enterprise: WHOLE,
        enterprise_id: WHOLE,
        workflow_ref: OWNED_PATH,
        sub: /^(?:repo:[^*/]+[/@]|repository_(?:id|owner|owner_id):[^*:]+(?::|$))/,
      },
      example: 'repository=acme/shop',
    },
  ],
  [
    'https://gitlab.com',
    {
      identifying: {
        project_path: OWNED_PATH,
        project_id: WHOLE,
        namespace_path: OWNED_PATH,
        namespace_id: WHOLE,
        job_project_path: OWNED_PATH,
        job_project_id: WHOLE,
        job_namespace_path: OWNED_PATH,
        job_namespace_id: WHOLE,
        sub: /^(?:project_path:[^*/]+\/|project_id:\d+(?::|$))/,
      },
      example: 'project_path=acme/shop',
    },
  ],
  [
    'https://agent.buildkite.com',
    {
      identifying: {
        organization_slug: WHOLE,
        organization_id: WHOLE,
        pipeline_id: WHOLE,
        sub: /^organization:[^*:]+:/,
      },
      example: 'organization_slug=acme',
    },
  ],
  [
    'https://accounts.google.com',
    {
      identifying: { sub: WHOLE, email: /@[^*]+\.iam\.gserviceaccount\.com$|^[^*]+$/, hd: WHOLE },
      example: 'email=builder@acme.iam.gserviceaccount.com',
    },
  ],
])

/** Claims of GitHub and GitLab that any project can have with the same value as ours. */
const GENERIC_CLAIMS: ReadonlySet<string> = new Set([
  'aud',
  'base_ref',
  'ci_config_sha',
  'deployment_tier',
  'environment',
  'environment_action',
  'environment_protected',
  'event_name',
  'head_ref',
  'iss',
  'job_source',
  'pipeline_source',
  'project_visibility',
  'ref',
  'ref_path',
  'ref_protected',
  'ref_type',
  'repository_visibility',
  'run_attempt',
  'run_number',
  'runner_environment',
  'sha',
  'user_access_level',
  'workflow',
])

/** With which the `sub` of every job of GitHub, GitLab and Kubernetes begins. */
const GENERIC_PREFIX = /^(?:repo|project_path|system:serviceaccount):/

/** Whom the rule trusts by mistake, and the remedy; undefined if it names a project or an owner. */
export function whyOpenToStrangers({ issuer, claims }: TrustRule): string | undefined {
  const known = PUBLIC_ISSUERS.get(issuer.replace(/\/$/, ''))
  const isIdentifying = ([name, pattern]: [string, string]) => {
    if (known === undefined) return isSelective(name, pattern)
    return Object.hasOwn(known.identifying, name) && known.identifying[name]?.test(pattern) === true
  }
  if (Object.entries(claims).some(isIdentifying)) return undefined
  const quotedExample = known
    ? shellWord(known.example)
    : 'repository=acme/shop (GitHub) or project_path=acme/shop (GitLab)'
  return (
    "every job whose token has the specified OIDC claims, possibly including other people's jobs. " +
    'Add an OIDC claim with the full name of your project or its owner, ' +
    `such as --claim ${quotedExample}`
  )
}

/** For a stored rule that would be refused as a new one. */
export function warningOn(rule: TrustRule): string | undefined {
  const reason = whyOpenToStrangers(rule)
  return (
    reason &&
    `the rule ${rule.name} trusts ${reason}. Rules cannot be edited, so remove the rule and create it again with that claim`
  )
}

/** The claims of other issuers are not known, so any counts that is not known to be generic. */
function isSelective(name: string, pattern: string): boolean {
  const [fixedStart = ''] = pattern.replace(GENERIC_PREFIX, '').split('*')
  return !GENERIC_CLAIMS.has(name) && /[\p{L}\p{N}]/u.test(fixedStart)
}
