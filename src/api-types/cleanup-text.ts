/** Sentences about a cleanup that the command line and the console share. */
import { showBytes } from '../base/quantity.ts'
import { showCount, showNumber } from '../base/text.ts'
import type { Infer } from './endpoint.ts'
import type { cleanUp } from './lifecycle.ts'

type Report = Infer<typeof cleanUp.output>

/** Says what the rules for files do or would do, if there are any. */
export function describeExpired({ expired, dryRun, repository }: Report): string | undefined {
  if (expired === undefined) return undefined
  const { files, bytes, keptFiles, isPermanent } = expired
  const amount = `${showCount(files, isPermanent ? 'cached file' : 'raw file')} (${showBytes(bytes)})`
  const [would, did] = isPermanent ? ['Would delete', 'Deleted'] : ['Would move', 'Moved']
  const where = `from ${repository} ${isPermanent ? 'permanently' : 'to the trash'}`
  return `${dryRun ? would : did} ${amount} ${where}, and ${dryRun ? 'keep' : 'kept'} ${showNumber(keptFiles)}.`
}

/** Reports whether the repository has rules for files, and no versions to speak of. */
export function hasOnlyFiles({ expired, versions, keptVersions }: Report): boolean {
  return expired !== undefined && versions + keptVersions === 0
}
