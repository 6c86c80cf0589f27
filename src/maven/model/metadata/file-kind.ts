import { compareText } from '../../../base/text.ts'
import { endingOf, type FileKind } from '../coordinates.ts'
import type { FileFact } from '../file-fact.ts'

/**
 * Classifier and extension of an artifact's files. A name such as `app-1.0-disk.img.gz` can be
 * split in several ways, and clients ask for a file in the way its publisher meant. If the
 * publisher has not named them for a file, those of the latest file with the same ending count, and
 * otherwise those of the layout.
 */
export class FileKinds {
  readonly #said = new Map<string, FileKind>()

  constructor(files: readonly FileFact[]) {
    for (const { kind } of statedKinds(files))
      if (kind !== undefined) this.#said.set(endingOf(kind), kind)
  }

  of({ kind, classifier, extension }: FileFact): FileKind {
    const read = { classifier, extension }
    return kind ?? this.#said.get(endingOf(read)) ?? read
  }
}

/** Returns, for each ending, the latest file whose publisher has named its kind. */
export function statedKinds(files: readonly FileFact[]): readonly FileFact[] {
  const withKind = files.filter(({ kind }) => kind !== undefined).sort(compareAge)
  return [...new Map(withKind.map((file) => [endingOf(file), file])).values()]
}

/** Tells whether other files decide the kind of this file. A signature adds no ambiguity. */
export function mayInheritKind({ kind, classifier, extension }: FileFact): boolean {
  const signed = extension.replace(/\.asc$/, '')
  return kind === undefined && isAmbiguous({ classifier, extension: signed })
}

/** Whether the name of such a file can be split in other ways. */
export function isAmbiguous({ classifier, extension }: FileKind): boolean {
  return classifier !== undefined && `${classifier}${extension}`.includes('.')
}

function compareAge(a: FileFact, b: FileFact): number {
  return a.timeMs - b.timeMs || compareText(a.path, b.path)
}
