import { showBytes } from '../../../base/quantity.ts'
import { showCount } from '../../../base/text.ts'

export function showAmount({
  files,
  bytes,
}: {
  readonly files: number
  readonly bytes: number
}): string {
  return `${showCount(files, 'file')}, ${showBytes(bytes)}`
}
