import { watch } from 'node:fs'
import { err, type Result } from '../../../base/result.ts'
import { type Failure, fileFailure } from '../../../client/failure.ts'
import { blueprintFolders, type DevBlueprint } from './dev-blueprint.ts'
import { DEBOUNCE_MS } from './dev-java.ts'

type ReadResult = Result<DevBlueprint, Failure>

/**
 * Rereads the blueprint whenever a TOML file changes. Watches folders instead of files, because
 * editors save by replacing the file.
 */
export function watchBlueprints(
  folder: string,
  read: () => ReadResult,
  onChange: (result: ReadResult) => void,
): { dispose(): void } {
  let timer: NodeJS.Timeout | undefined
  const readAgain = (): ReadResult => {
    try {
      return read()
    } catch (error) {
      return err(fileFailure(folder, error))
    }
  }
  const watchers = blueprintFolders(folder).map((directory) =>
    watch(directory, (_, name) => {
      if (!name?.endsWith('.toml')) return
      clearTimeout(timer)
      timer = setTimeout(() => onChange(readAgain()), DEBOUNCE_MS)
    }).on('error', (error) => onChange(err(fileFailure(directory, error)))),
  )
  return {
    dispose() {
      clearTimeout(timer)
      for (const watcher of watchers) watcher.close()
    },
  }
}
