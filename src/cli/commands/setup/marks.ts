/** The XML comments by which `--undo` finds what `--write` has changed in a `settings.xml`. */
import { xmlText } from '../../../base/build-settings/snippet.ts'

/** Start of the comment that wraps a replaced entry. */
export const REPLACED_NOTE = 'Replaced by aether'

/** Returns the comment in an entry that was added for the server `id`, but has another ID. */
export function addedMark(id: string, what = 'this entry'): string {
  return `<!-- ${xmlText(`Added by Aether for ${id}: ${what}`).replace(/-(?=-)/g, '- ')} -->`
}
