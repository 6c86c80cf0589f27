import fs from 'node:fs'
import { dirname } from 'node:path'
import type { Opened } from '../settings-registry.ts'
import { Frame } from './frame.ts'
import { FrameFile } from './frame-file.disk.ts'
import { NEXT_SUFFIX } from './journal.disk.ts'
import { FORMAT_VERSION, readDescription } from './saved-cache.ts'

/** Suffix of the file that stores the settings with which a cache was opened. */
export const SETTINGS_SUFFIX = '.settings'

/**
 * Replaces a cache's settings file atomically. The file is a single frame, like the start of a
 * journal, so that older releases can read it too.
 */
export function writeSettings(path: string, name: string, opened: Opened): void {
  const frame = new Frame()
  frame.about(JSON.stringify({ format: FORMAT_VERSION, name, ...opened, uses: [] }))
  const { O_CREAT, O_DSYNC, O_TRUNC, O_WRONLY } = fs.constants
  fs.mkdirSync(dirname(path), { recursive: true, mode: 0o700 })
  const file = fs.openSync(`${path}${NEXT_SUFFIX}`, O_WRONLY | O_CREAT | O_TRUNC | O_DSYNC, 0o600)
  try {
    fs.writeFileSync(file, frame.take({ epoch: 0, number: 0, isPartial: false }))
  } finally {
    fs.closeSync(file)
  }
  fs.renameSync(`${path}${NEXT_SUFFIX}`, path)
}

/** Reads a settings file. Returns undefined if it is damaged, or has another format version. */
export function readSettings(path: string): (Opened & { readonly name: string }) | undefined {
  const frame = FrameFile.readFirstFrame(path)
  const saved = frame && readDescription(frame)
  return saved && { ...saved, version: saved.version ?? 0 }
}
