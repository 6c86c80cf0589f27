import { type Mutant, mutant } from './mutant.ts'

/** Bugs in the repository's rights, blocks and claims, which its model has to find. */
export const REPOSITORY_MUTANTS: readonly Mutant[] = [
  mutant(
    'repository: let a deploy pass without the right on its path',
    'src/maven/write/entry-points.ts',
    'deploy: { needsDeployPermission: true',
    'deploy: { needsDeployPermission: false',
  ),
  mutant(
    'repository: read from all members of a group with the right on one',
    'src/maven/policy/access/readable.ts',
    'repository.members.filter(isKept)',
    'repository.members.filter(() => repository.members.some(isKept))',
  ),
  mutant(
    'repository: restore with the right to read',
    'src/maven/write/trash/trash-admin.ts',
    'principal.may(action, {',
    "principal.may('read', {",
  ),
  mutant(
    'repository: promote with the right to read the destination',
    'src/maven/lifecycle/promotion/promotion-admin.ts',
    "action: 'deploy'",
    "action: 'read'",
  ),
  mutant(
    'repository: delete an artifact with the right on another',
    'src/maven/write/trash/delete-target.ts',
    'return isAllowed ? found :',
    'return isAllowed || found.ok ? found :',
  ),
  mutant(
    'repository: serve a blocked checksum',
    'src/maven/policy/download-policy.ts',
    'this.checkBlocks(layout, record.sums)',
    'this.checkBlocks(layout)',
  ),
  mutant(
    'repository: list a blocked version',
    'src/maven/policy/download-policy.ts',
    'withoutVersions(metadata, isBlocked)',
    'metadata',
  ),
  mutant(
    'repository: admit a blocked checksum',
    'src/maven/write/admission.ts',
    'this.check(request, layout, record.sums)',
    'this.check(request, layout)',
  ),
  mutant(
    'repository: restore what is blocked',
    'src/maven/write/entry-points.ts',
    "obeysBlocks: true, audit: ['restore'",
    "obeysBlocks: false, audit: ['restore'",
  ),
  mutant(
    'repository: promote what is blocked',
    'src/maven/write/entry-points.ts',
    "obeysBlocks: true, audit: ['promote'",
    "obeysBlocks: false, audit: ['promote'",
  ),
  mutant(
    'repository: store no claim at a deploy',
    'src/maven/write/admission.ts',
    'claims.make(toClaim,',
    'claims.make([],',
  ),
  mutant(
    'repository: claim a group that was fetched before',
    'src/maven/policy/claims/claims.ts',
    "    if (isForeign.value) return ok({ ...entry, kind: 'foreign', check: undefined })\n",
    '',
  ),
  mutant(
    'repository: derive a claim that was ended',
    'src/maven/policy/claims/claims.ts',
    "|| entry?.kind === 'open'",
    '',
  ),
  mutant(
    'repository: let allow open a claimed artifact',
    'src/maven/proxy/ownership.ts',
    'claimedVerdict(proxies, shared,',
    'claimedVerdict(proxies, trusted,',
  ),
  mutant(
    'repository: serve the fetched copies of private groups',
    'src/maven/policy/download-policy.ts',
    'isImported = !isFetched(record)',
    'isImported = isFetched(record)',
  ),
]
