import { expect, test } from 'vitest'
import { whyOpenToStrangers } from '../../../../src/api-types/open-rules.ts'

const RULES = {
  'https://token.actions.githubusercontent.com': {
    own: [
      'repository=acme/shop',
      'repository=acme/*',
      'repository_owner_id=65',
      'sub=repo:acme/shop:*',
      'sub=repo:acme@65/*',
      'sub=repository_owner:acme:*',
      'workflow_ref=acme/shop/.github/workflows/release.yml@*',
    ],
    open: [
      'run_attempt=1',
      'actor=alice',
      'job_workflow_ref=acme/ci/.github/workflows/build.yml@refs/heads/main',
      'repository=acme*',
      'repository=*/shop',
      'repository_owner=acme*',
      'sub=repo:acme*',
      'sub=environment:production',
      'project_path=acme/shop',
      'constructor=a',
    ],
  },
  'https://gitlab.com': {
    own: ['project_path=acme/shop', 'namespace_path=acme', 'sub=project_path:acme/*'],
    open: ['user_access_level=owner', 'runner_id=1', 'project_id=1*', 'namespace_path=acme*'],
  },
  'https://agent.buildkite.com': {
    own: ['organization_slug=acme', 'sub=organization:acme:pipeline:*'],
    open: ['pipeline_slug=shop', 'sub=organization:*:pipeline:shop:*'],
  },
  'https://accounts.google.com': {
    own: ['sub=1', 'email=*@acme.iam.gserviceaccount.com'],
    open: ['email_verified=true', 'email=builder@*'],
  },
  'https://ci.acme.test': {
    own: ['runner_id=1', 'team=shop'],
    open: ['user_access_level=owner', 'run_attempt=1', 'sub=repo:*'],
  },
}

test.each(Object.entries(RULES))('a rule for %s has to name an owner', (issuer, { own, open }) => {
  const isOpen = (claim: string) => {
    const claims = Object.fromEntries([['ref_protected', 'true'], claim.split('=')])
    return whyOpenToStrangers({ issuer, claims }) !== undefined
  }
  expect([...own, ...open].filter(isOpen)).toEqual(open)
})
