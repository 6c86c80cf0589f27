import { readFromJar } from '../../../build-tools/jar.ts'
import { MANIFEST_PATH, parseManifest, type SliceManifest } from '../../../slice/index.ts'

/** Reads the slice manifest from a JavaScript slice's jar. Returns undefined for any other file. */
export async function readSliceManifest(path: string): Promise<SliceManifest | undefined> {
  const text = await readFromJar(path, new RegExp(`^${MANIFEST_PATH}$`))
  const manifest = text && parseManifest(text.toString())
  return manifest?.ok ? manifest.value : undefined
}
