import fs from 'node:fs'
import { dirname } from 'node:path'
import type { Opened } from '../settings-registry.ts'
import { Frame } from './frame.ts'
import { FrameFile } from './frame-file.disk.ts'
import { NEXT } from './journal.disk.ts'
import { FORMAT, savedIn } from './saved-cache.ts'

/** Ends the name of the file that has what a cache was opened with. */
export const SETTINGS = '.settings'

/** One frame, so that older programs can read it too. It is on the disk when this returns. */
export function writeSettings(path: string, name: string, { settings, version }: Opened): void {
  const frame = new Frame()
  frame.about(JSON.stringify({ format: FORMAT, name, settings, uses: [], version }))
  const { O_CREAT, O_DSYNC, O_TRUNC, O_WRONLY } = fs.constants
  fs.mkdirSync(dirname(path), { recursive: true, mode: 0o700 })
  const file = fs.openSync(`${path}${NEXT}`, O_WRONLY | O_CREAT | O_TRUNC | O_DSYNC, 0o600)
  try {
    fs.writeFileSync(file, frame.take({ epoch: 0, number: 0, isPartial: false }))
  } finally {
    fs.closeSync(file)
  }
  fs.renameSync(`${path}${NEXT}`, path)
}

/** Undefined when the file is damaged, or of a newer program. */
export function readSettings(path: string): (Opened & { readonly name: string }) | undefined {
  const frame = FrameFile.firstOf(path)
  const saved = frame && savedIn(frame)
  return saved && { ...saved, version: saved.version ?? 0 }
}
