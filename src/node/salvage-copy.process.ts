/**
 * Entry point: `salvage-copy.process.ts <from> <to> <skipped name>...`, which a salvage starts in
 * the user namespace. Prints the damaged files as JSON.
 */
import { errorMessage } from '../base/text.ts'
import { copyTree } from '../storage/salvage/file-copy.disk.ts'

const [from = '', to = '', ...except] = process.argv.slice(2)
try {
  process.stdout.write(JSON.stringify(await copyTree(from, to, new Set(except))))
} catch (cause) {
  process.stderr.write(errorMessage(cause))
  process.exitCode = 1
}
