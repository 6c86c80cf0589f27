/**
 * Detects trust rules that would also match other people's jobs. A public CI service issues tokens
 * to anyone, so a rule must identify a project or its owner.
 */

import { ownValue } from '../base/own-value.ts'
import { shellWord } from '../base/shell-word.ts'
import type { TrustRule } from './trust.ts'

/** Matches a value without `*`. A wildcard is unsafe: `acme*` also matches `acme-evil`. */
const EXACT = /^[^*]+$/

/** Matches a path whose first segment, the owner, has no wildcard. */
const OWNED_PATH = /^[^*/]+(?:\/|$)/

type PublicIssuer = {
  /** Claims that identify a project or its owner, each with the form that its pattern must have. */
  readonly identifying: Readonly<Record<string, RegExp>>
  readonly example: string
}

const PUBLIC_ISSUERS: ReadonlyMap<string, PublicIssuer> = new Map<string, PublicIssuer>([
  [
    'https://token.actions.githubusercontent.com',
    {
      // `job_workflow_ref` and `actor` are left out: someone else's job can call your workflow, or
      // be triggered by your comment.
      identifying: {
        repository: OWNED_PATH,
        repository_id: EXACT,
        repository_owner: EXACT,
        repository_owner_id: EXACT,
        enterprise: EXACT,
        enterprise_id: EXACT,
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
        project_id: EXACT,
        namespace_path: OWNED_PATH,
        namespace_id: EXACT,
        job_project_path: OWNED_PATH,
        job_project_id: EXACT,
        job_namespace_path: OWNED_PATH,
        job_namespace_id: EXACT,
        sub: /^(?:project_path:[^*/]+\/|project_id:\d+(?::|$))/,
      },
      example: 'project_path=acme/shop',
    },
  ],
  [
    'https://agent.buildkite.com',
    {
      identifying: {
        organization_slug: EXACT,
        organization_id: EXACT,
        pipeline_id: EXACT,
        sub: /^organization:[^*:]+:/,
      },
      example: 'organization_slug=acme',
    },
  ],
  [
    'https://accounts.google.com',
    {
      identifying: { sub: EXACT, email: /@[^*]+\.iam\.gserviceaccount\.com$|^[^*]+$/, hd: EXACT },
      example: 'email=builder@acme.iam.gserviceaccount.com',
    },
  ],
])

/** GitHub and GitLab claims that do not identify a project, since any project can match them. */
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

/** Prefixes that the `sub` claims of all GitHub, GitLab or Kubernetes jobs have in common. */
const GENERIC_PREFIX = /^(?:repo|project_path|system:serviceaccount):/

/**
 * Describes the jobs that the rule trusts unintentionally, and the fix. Returns undefined if the
 * rule identifies a project or an owner.
 */
export function whyOpenToStrangers({ issuer, claims }: TrustRule): string | undefined {
  const publicIssuer = PUBLIC_ISSUERS.get(issuer.replace(/\/$/, ''))
  const isIdentifying = ([name, pattern]: [string, string]) => {
    if (publicIssuer === undefined) return isSelective(name, pattern)
    return ownValue(publicIssuer.identifying, name)?.test(pattern) === true
  }
  if (Object.entries(claims).some(isIdentifying)) return undefined
  const quotedExample = publicIssuer
    ? shellWord(publicIssuer.example)
    : 'repository=acme/shop (GitHub) or project_path=acme/shop (GitLab)'
  return (
    "every job whose token has the specified OIDC claims, possibly including other people's jobs. " +
    'Add an OIDC claim with the full name of your project or its owner, ' +
    `such as --claim ${quotedExample}`
  )
}

/** Returns a warning for a stored rule that is too broad to be accepted as a new rule. */
export function trustRuleWarning(rule: TrustRule): string | undefined {
  const reason = whyOpenToStrangers(rule)
  return (
    reason &&
    `the rule ${rule.name} trusts ${reason}. Rules cannot be edited, so remove the rule and create it again with that claim`
  )
}

/**
 * Reports whether a claim pattern of an unknown issuer restricts the rule. Any claim qualifies if
 * it is not known to be generic and its pattern starts with specific text.
 */
function isSelective(name: string, pattern: string): boolean {
  const [fixedStart = ''] = pattern.replace(GENERIC_PREFIX, '').split('*')
  return !GENERIC_CLAIMS.has(name) && /[\p{L}\p{N}]/u.test(fixedStart)
}
