/** The admin methods behind `aether delete` and `aether trash`. */
import type * as z from 'zod/mini'
import {
  deleteArtifacts,
  listTrash,
  purgeTrash,
  restoreFromTrash,
} from '../../../api-types/lifecycle.ts'
import { Plan } from '../../../base/plan.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import {
  type Action,
  type AdminCall,
  type AdminMethod,
  defineAdminMethod,
  type Principal,
  type Target,
} from '../../../slice/index.ts'
import { forbidden, type Refusal, refusal } from '../../model/refusal.ts'
import { otherModulesOf, type Release } from '../../model/release.ts'
import { parseSelector } from '../../model/selector.ts'
import { artifactAt, groupIdOfDirectory } from '../../policy/access/group-id.ts'
import { describeAmount } from '../../store/entry-move.ts'
import { clientActor } from '../entry-points.ts'
import type { Outbox } from '../outbox.ts'
import { type DeleteAdminParts, type DeletePomReaders, runDelete } from './delete-admin.ts'
import type { DeleteParts } from './delete-target.ts'
import { type NeedsRestore, restoreNeeds } from './restore-needs.ts'
import { type ItemFilter, isSelected, type Restored, type Trash } from './trash.ts'
import { expiryMsOf, itemName, type TrashItem } from './trash-index.ts'

type TrashAdminParts = DeleteAdminParts & { readonly trash: Trash; readonly outbox: Outbox }

type Filter = z.output<typeof restoreFromTrash.input>

/** Functions that read POMs. They are injected because they belong to a higher layer. */
type PomReaders = DeletePomReaders & {
  readonly findTrashedRelease: (
    parts: DeleteParts,
    target: string,
    visible: ItemFilter,
  ) => Promise<Result<Release | undefined, Refusal>>
  readonly findTrashedNeeds: NeedsRestore['findNeeds']
}

export function trashMethods(
  parts: () => TrashAdminParts,
  poms: PomReaders,
): readonly AdminMethod[] {
  return [
    defineAdminMethod(deleteArtifacts, (input, call) => runDelete(parts(), poms, input, call)),
    defineAdminMethod(listTrash, (input, call) => list(parts(), input, call)),
    defineAdminMethod(restoreFromTrash, (input, call) => restore(parts(), poms, input, call)),
    defineAdminMethod(purgeTrash, (input, call) => purge(parts(), input, call)),
  ]
}

async function list(
  parts: TrashAdminParts,
  input: z.output<typeof listTrash.input>,
  call: AdminCall,
) {
  const plan = new Plan()
  const listed = await listInto(plan, parts, input, call.principal)
  if (!listed.ok) return listed
  const items = listed.value.latest.map((item) => {
    const { repository, files, bytes } = item
    const { id, cause, by, timeMs } = item.deletion
    const times = { deletedMs: timeMs, expiresMs: expiryMsOf(item.deletion) }
    return { name: itemName(item), repository, files, bytes, deletion: id, cause, by, ...times }
  })
  return ok({ items, total: listed.value.total, plan: plan.id })
}

/** Lists the items that the principal may see, and adds all of them to `plan`. */
async function listInto(
  plan: Plan,
  parts: TrashAdminParts,
  input: z.output<typeof listTrash.input>,
  principal: Principal,
) {
  const matches = buildItemFilter(parts, input, principal, 'read')
  if (!matches.ok) return matches
  return parts.trash.list((item) => matches.value(item) && admitItem(plan, item), input.limit)
}

function admitItem(plan: Plan | undefined, { deletion, repository, path }: TrashItem): boolean {
  return plan?.admit(deletion.id, repository, path) ?? true
}

async function restore(
  parts: TrashAdminParts,
  poms: PomReaders,
  input: Filter,
  { principal, progress, from }: AdminCall,
) {
  if (!hasSelection(input)) {
    return err(refusal('invalid', 'Specify what to restore, or a deletion ID. See aether trash.'))
  }
  const visible = buildItemFilter(parts, { ...input, target: undefined }, principal, 'delete')
  if (!visible.ok) return visible
  const found = await poms.findTrashedRelease(parts, input.target ?? '', visible.value)
  if (!found.ok && input.modules) return found
  const release = found.ok ? found.value : undefined
  if (input.modules && release === undefined) {
    return err(refusal('invalid', '--modules needs a version, such as com.acme:parent:1.0.'))
  }
  const modules = input.modules ? release : undefined
  const targets = [...new Set([input.target, ...(modules ?? [])])]
  const filters: ItemFilter[] = []
  for (const target of targets) {
    const matches = buildItemFilter(parts, { ...input, target }, principal, 'delete')
    if (!matches.ok) return matches
    filters.push(matches.value)
  }
  const restoredItems: TrashItem[] = []
  const restoreItems = (selected: readonly ItemFilter[], isNamed?: ItemFilter) => {
    const onRestored = (item: TrashItem) =>
      progress({ message: 'restoring', done: restoredItems.push(item) })
    return parts.trash.restore(
      selected,
      clientActor('restore', principal, from),
      onRestored,
      isNamed,
    )
  }
  const named = await restoreItems(filters, (item) => isRestoredByName(item, input.target))
  const withNeeds = (first: Restored | undefined) =>
    first === undefined
      ? err(notInTrash(input))
      : restoreNeeds(first, {
          findNeeds: poms.findTrashedNeeds,
          restore: restoreItems,
          restoredItems,
          mayRestore: permittedItems(parts, principal, 'delete'),
          maySee: permittedItems(parts, principal, 'read'),
        })
  const restored = named.ok ? await withNeeds(named.value) : named
  await parts.outbox.confirm()
  if (!restored.ok) return restored
  const { deletionId, cause, skipped, needed, ...rest } = restored.value
  if (rest.items === 0) {
    const [firstSkipped] = skipped
    return err(firstSkipped ? refusal('exists', firstSkipped.reason) : notInTrash(input))
  }
  const listed = skipped.map(({ item, reason }) => {
    return { name: itemName(item), repository: item.repository, reason }
  })
  const afterCleanup = input.target === undefined ? RULES_STILL_APPLY : KEPT_BY_NAME
  const note = cause === 'clean-up' ? afterCleanup : undefined
  const covered = new Set([...targets, ...needed.map(({ artifact }) => artifact)])
  const others = release?.filter((each) => !covered.has(each))
  return ok({
    deletion: deletionId,
    ...rest,
    skipped: listed,
    note,
    modules,
    otherModules: otherModulesOf(others?.[0], others),
    needed: needed.length > 0 ? needed.slice(0, NEEDED_MAX) : undefined,
  })
}

/** Maximum number of restored needs in a result, since nobody reads a longer list. */
const NEEDED_MAX = 1_000

const RULES_STILL_APPLY =
  'The cleanup rules still apply, and will remove these again unless you change the rules.'

const KEPT_BY_NAME = 'Cleanup keeps what was restored by name, until someone deletes it.'

/**
 * Reports whether a restore exempts the item from cleanup. Undoing the mistaken delete of a whole
 * artifact or group does not, since that says nothing about each of its versions.
 */
function isRestoredByName(item: TrashItem, target: string | undefined): boolean {
  if (target === undefined) return false
  if (item.deletion.cause === 'clean-up') return true
  const selector = parseSelector(target)
  if (!selector.ok) return false
  const { value } = selector
  if (value.kind === 'artifact') return value.version !== undefined
  const directory = `${item.artifactDirectory}/${item.version}/`
  return value.path === item.path || `${value.path}/`.startsWith(directory)
}

async function purge(
  parts: TrashAdminParts,
  input: z.output<typeof purgeTrash.input>,
  { principal, progress, audit }: AdminCall,
) {
  // Exactly one of a selection and `--all` is required.
  const purgesAll = input.all === true
  if (hasSelection(input) === purgesAll) {
    return err(refusal('invalid', 'Specify what to purge, or pass --all to empty the trash.'))
  }
  const matches = buildItemFilter(parts, input, principal, 'delete')
  if (!matches.ok) return matches
  const plan = input.plan === undefined ? undefined : new Plan()
  if (plan !== undefined) {
    const listed = await listInto(plan, parts, { ...input, limit: 1 }, principal)
    const confirmed = listed.ok ? plan.confirm(input.plan) : listed
    if (!confirmed.ok) return confirmed
  }
  const isPurged = (item: TrashItem) => matches.value(item) && admitItem(plan, item)
  const done = { files: 0, bytes: 0 }
  const purged = await parts.trash.purge(isPurged, ({ files, bytes }) => {
    done.files += files
    done.bytes += bytes
    progress({ message: 'purging files', done: done.files })
  })
  if (done.files > 0) await audit(`trash: ${subjectOf(input)}`, { detail: describeAmount(done) })
  if (purged.ok && done.files === 0 && !purgesAll) return err(notInTrash(input))
  return purged
}

function hasSelection({ target, deletion }: Filter): boolean {
  return target !== undefined || deletion !== undefined
}

/**
 * Builds a filter for the items that match the input and on which the principal may perform
 * `action`.
 */
function buildItemFilter(
  parts: TrashAdminParts,
  { target, repository, deletion, text }: Filter & { readonly text?: string | undefined },
  principal: Principal,
  action: Action,
): Result<ItemFilter, Refusal> {
  const selector = target === undefined ? ok(undefined) : parseSelector(target)
  if (!selector.ok) return selector
  if (repository !== undefined && closedRepositories(parts, principal, action).has(repository)) {
    return err(forbidden())
  }
  const isPermitted = permittedItems(parts, principal, action)
  const matchesText = text === undefined ? undefined : textFilter(text)
  return ok((item) => {
    if (repository !== undefined && item.repository !== repository) return false
    if (deletion !== undefined && item.deletion.id !== deletion) return false
    if (selector.value !== undefined && !isSelected(item, selector.value)) return false
    return (matchesText?.(item) ?? true) && isPermitted(item)
  })
}

function textFilter(text: string): ItemFilter {
  const part = text.toLowerCase()
  const selector = parseSelector(text)
  return (item) =>
    itemName(item).toLowerCase().includes(part) || (selector.ok && isSelected(item, selector.value))
}

function permittedItems(parts: TrashAdminParts, principal: Principal, action: Action): ItemFilter {
  const closed = closedRepositories(parts, principal, action)
  return (item) =>
    !closed.has(item.repository) &&
    principal.may(action, { repository: item.repository, ...targetOf(item) })
}

/** Returns the repositories that only administrators may change, unless that does not matter. */
function closedRepositories(parts: TrashAdminParts, principal: Principal, action: Action) {
  const isExempt = action === 'read' || principal.may('administer')
  const closed = parts.repositories.hosted().filter(({ adminOnly }) => adminOnly && !isExempt)
  return new Set(closed.map(({ name }) => name))
}

function targetOf({ artifactDirectory, version }: TrashItem): Target {
  return version === undefined
    ? { groupId: groupIdOfDirectory(artifactDirectory) }
    : artifactAt(artifactDirectory)
}

function subjectOf({ target, repository, deletion }: Filter): string {
  const parts = [target, deletion && `deletion ${deletion}`].filter(Boolean)
  const subject = parts.join(' of ') || 'everything'
  return repository ? `${subject} in ${repository}` : subject
}

function notInTrash(input: Filter): Refusal {
  const detail = `Nothing in the trash matches ${subjectOf(input)}, or you do not have permission to change the matching files. See aether trash.`
  return refusal('not-found', detail)
}
