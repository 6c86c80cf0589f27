/**
 * Entry point: `transfer.process.ts <uid> <gid> <directory>...`, which a runner starts in the user
 * namespace. That runner may be from an older release, so the arguments must not change.
 */
import { errorMessage } from '../../base/text.ts'
import { transferDirectory } from './transfer.disk.ts'

const [uid, gid, ...directories] = process.argv.slice(2)
try {
  for (const path of directories) {
    await transferDirectory(path, { uid: Number(uid), gid: Number(gid) })
  }
} catch (cause) {
  process.stderr.write(errorMessage(cause))
  process.exitCode = 1
}
