import type { Plan } from '../../../base/plan.ts'
import { err, ok } from '../../../base/result.ts'
import { versionName } from '../../model/selector.ts'
import { addAmounts, amountIn, NOTHING } from '../../store/entry-move.ts'
import { type DeleteParts, type DeleteTarget, nothingSelected } from './delete-target.ts'
import { admitFile, streamSelection } from './selection.ts'

/**
 * Maximum number of names in a preview, since nobody reads a longer list. The totals include all
 * files.
 */
const LISTED_MAX = 1_000

/** Counts the files that `Remover` would delete, and adds them to `plan`. */
export async function previewDelete(
  parts: DeleteParts,
  { repository, selectors }: DeleteTarget,
  plan: Plan,
) {
  const listed: string[] = []
  let total = 0
  let amount = NOTHING
  for (const selector of selectors) {
    const totalBefore = total
    for await (const selected of streamSelection(parts, repository.name, selector)) {
      if (!selected.ok) return selected
      const { artifactDirectory, version, files, isOneFile } = selected.value
      const name =
        version === undefined ? `${artifactDirectory}/` : versionName(artifactDirectory, version)
      for (const file of files) admitFile(plan, file)
      total += 1
      amount = addAmounts(amount, amountIn(files))
      if (listed.length < LISTED_MAX) listed.push(isOneFile ? selector.path : name)
    }
    if (total === totalBefore) return err(nothingSelected(repository, selector))
  }
  return ok({ ...amount, preview: { total, listed } })
}
