import { compareText } from '../../../base/text.ts'
import { endingOf, type FileKind } from '../coordinates.ts'
import type { FileFact } from '../file-fact.ts'

/**
 * Determines the classifier and extension of an artifact's files. A name such as
 * `app-1.0-disk.img.gz` can be split in several ways, and clients use the split that the publisher
 * intended. In order of precedence, the kind comes from:
 * 1. the publisher's declaration for the file,
 * 2. the latest declaration for a file with the same ending,
 * 3. the file name.
 */
export class FileKinds {
  readonly #declaredByEnding = new Map<string, FileKind>()

  constructor(files: readonly FileFact[]) {
    for (const { kind } of filesDeclaringKinds(files))
      if (kind !== undefined) this.#declaredByEnding.set(endingOf(kind), kind)
  }

  of({ kind, classifier, extension }: FileFact): FileKind {
    const parsed = { classifier, extension }
    return kind ?? this.#declaredByEnding.get(endingOf(parsed)) ?? parsed
  }
}

/** Returns, for each file name ending, the latest file whose publisher declared its kind. */
export function filesDeclaringKinds(files: readonly FileFact[]): readonly FileFact[] {
  const withKind = files.filter(({ kind }) => kind !== undefined).sort(compareAge)
  return [...new Map(withKind.map((file) => [endingOf(file), file])).values()]
}

/**
 * Reports whether the file may take its kind from other files: it has no declared kind, and its
 * name is ambiguous even without a `.asc` suffix.
 */
export function mayInheritKind({ kind, classifier, extension }: FileFact): boolean {
  const signedExtension = extension.replace(/\.asc$/, '')
  return kind === undefined && isAmbiguous({ classifier, extension: signedExtension })
}

/**
 * Reports whether a file name of this kind can be split into classifier and extension in more than
 * one way.
 */
export function isAmbiguous({ classifier, extension }: FileKind): boolean {
  return classifier !== undefined && `${classifier}${extension}`.includes('.')
}

function compareAge(a: FileFact, b: FileFact): number {
  return a.timeMs - b.timeMs || compareText(a.path, b.path)
}
