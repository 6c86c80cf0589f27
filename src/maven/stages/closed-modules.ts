/** Remembers what a published or dropped stage held, since its files are deleted. */
import { abbreviateList } from '../../api-types/advisories-text.ts'
import { utf8 } from '../../base/bytes.ts'
import { VALUE_BYTES_MAX } from '../../base/port.ts'
import { ok, type Result } from '../../base/result.ts'
import { showCount } from '../../base/text.ts'
import { moduleName } from '../lifecycle/publication/module-plan.ts'
import type { Refusal } from '../model/refusal.ts'
import {
  type StageModules,
  type StageRecord,
  type StageStore,
  stageName,
} from '../repositories/stage-store.ts'
import { type StageFileParts, streamModules } from './stage-files.ts'

type Parts = StageFileParts & { readonly stageStore: StageStore }

/** The list must fit into one entry. That is enough for over 2,000 modules. */
const LIST_BYTES_MAX = VALUE_BYTES_MAX - 1_024

/** Number of modules that an audit entry names. */
const AUDITED_MAX = 10

/**
 * Returns the modules of a closed stage. The first call stores them, so call it before deleting the
 * files. Returns undefined if a release before 0.13.0 has deleted those.
 */
export async function closedModules(
  parts: Parts,
  { id, isEmptied }: StageRecord,
): Promise<Result<StageModules | undefined, Refusal>> {
  const entry = parts.stageStore.modulesOf(id)
  const stored = await entry.read()
  if (!stored.ok || stored.value !== undefined || isEmptied) return stored
  const listed = await listModules(parts, id)
  if (!listed.ok) return listed
  // Another node may have stored its list and deleted files during this scan.
  return entry.update((before) => (before === undefined ? listed.value : undefined))
}

/** Describes a closed stage's modules for the audit log. */
export async function describeModules(parts: Parts, stage: StageRecord): Promise<string> {
  const modules = await closedModules(parts, stage)
  if (!modules.ok || modules.value === undefined) return 'its modules could not be read'
  const { total, first } = modules.value
  const names = first.map(({ artifact }) => artifact)
  const list = total === 0 ? '' : `: ${abbreviateList(names, AUDITED_MAX, total)}`
  return showCount(total, 'module') + list
}

async function listModules(parts: Parts, id: string): Promise<Result<StageModules, Refusal>> {
  const first: StageModules['first'][number][] = []
  let total = 0
  let listBytes = 0
  for await (const found of streamModules(parts, stageName(id))) {
    if (!found.ok) return found
    const { files } = found.value
    const bytes = files.reduce((sum, file) => sum + parts.store.decode(file).record.sizeBytes, 0)
    const module = { artifact: moduleName(found.value), files: files.length, bytes }
    total += 1
    listBytes += utf8(`${JSON.stringify(module)},`).length
    if (listBytes <= LIST_BYTES_MAX) first.push(module)
  }
  return ok({ total, first })
}
