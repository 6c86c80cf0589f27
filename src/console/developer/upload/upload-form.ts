import type { Gav } from '../../../maven/model/index.ts'

/** A file to upload, with its Maven classifier and extension. */
export type Asset = {
  readonly content: Blob
  readonly classifier: string
  readonly extension: string
}

export function isPom({ classifier, extension }: Omit<Asset, 'content'>): boolean {
  return classifier === '' && extension === 'pom'
}

/**
 * Builds the form for the Components API, which stores all files or none. The coordinates come
 * first, so that a disallowed version is rejected before the files are sent.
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
    const mainAsset = assets.find(({ classifier }) => classifier === '')
    form.set('maven2.packaging', mainAsset?.extension ?? 'pom')
  }
  for (const [index, { content, classifier, extension }] of assets.entries()) {
    const name = `maven2.asset${index + 1}`
    form.set(`${name}.classifier`, classifier)
    form.set(`${name}.extension`, extension)
    form.set(name, content)
  }
  return form
}
