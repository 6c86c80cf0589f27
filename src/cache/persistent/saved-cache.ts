import { copyInto, copyItemInto, deleteFrom, deleteItemFrom, renameIn } from '../engine.ts'
import type { NamedCache } from '../named-cache.ts'
import type { CacheDescription } from '../settings.ts'
import { type FrameReader, readFrame } from './frame.ts'

/** The description of a cache that is stored in the first frame of its files. */
export type SavedCache = CacheDescription & { readonly name: string; readonly version?: number }

export function encodeDescription({ name, settings, uses }: NamedCache): string {
  return JSON.stringify({ format: FORMAT_VERSION, name, settings, uses })
}

/**
 * Returns the description in a file's first frame, or undefined if there is none or its format
 * version differs.
 */
export function readDescription(firstFrame: Uint8Array): SavedCache | undefined {
  let saved: (SavedCache & { readonly format: number }) | undefined
  const ignore = () => {}
  const about = (text: string) => {
    saved = JSON.parse(text)
  }
  readFrame(firstFrame, {
    about,
    put: ignore,
    expire: ignore,
    delete: ignore,
    rename: ignore,
    putItem: ignore,
    deleteItem: ignore,
  })
  return saved?.format === FORMAT_VERSION ? saved : undefined
}

/** Applies a frame's changes to the cache. Frames must be replayed in file order. */
export function replay(frame: Uint8Array, cache: NamedCache): void {
  const { epoch, number, isPartial } = readFrame(frame, readerFor(cache))
  cache.epoch = epoch
  cache.number = number
  cache.isPartial = isPartial
}

function readerFor(cache: NamedCache): FrameReader {
  const { engine } = cache
  return {
    about: (text) => {
      cache.uses = (JSON.parse(text) as SavedCache).uses
    },
    put: (...change) => copyInto(engine, ...change),
    expire: (key, expiryMs) => {
      const entry = engine.peek(key)
      if (entry !== 0) engine.expire(entry, expiryMs)
    },
    delete: (key) => deleteFrom(engine, key),
    rename: (key, newKey) => renameIn(engine, key, newKey),
    putItem: (...change) => copyItemInto(engine, ...change),
    deleteItem: (key, item) => deleteItemFrom(engine, key, item),
  }
}

/** Version of the file format. Files of other versions are ignored. */
export const FORMAT_VERSION = 1
