import type { Gav } from '../../../maven/model/index.ts'

/** A file, and what it is within its version. */
export type Asset = {
  readonly content: Blob
  readonly classifier: string
  readonly extension: string
}

export function isPom({ classifier, extension }: Omit<Asset, 'content'>): boolean {
  return classifier === '' && extension === 'pom'
}

/**
 * The form of the Components API, which stores all files or none. The coordinates come first, so
 * that a version which is not allowed is refused before the files are sent.
 */
export function uploadForm(
  project: Gav,
  assets: readonly Asset[],
  generatesPom: boolean,
): FormData {
  const form = new FormData()
  for (const [key, value] of Object.entries(project)) form.set(`maven2.${key}`, value)
  if (generatesPom) {
    form.set('maven2.generate-pom', 'true')
    form.set(
      'maven2.packaging',
      assets.find(({ classifier }) => classifier === '')?.extension ?? 'pom',
    )
  }
  for (const [at, { content, classifier, extension }] of assets.entries()) {
    const name = `maven2.asset${at + 1}`
    form.set(`${name}.classifier`, classifier)
    form.set(`${name}.extension`, extension)
    form.set(name, content)
  }
  return form
}
