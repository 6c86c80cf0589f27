import { mkdir, readdir, rename, rm, writeFile } from 'node:fs/promises'

export type File = { readonly name: string; readonly contents: Uint8Array }

/**
 * Replaces the contents of `directory` with `files`, written in order. Each file is renamed into
 * place, because several builds may run concurrently while other processes use the output.
 */
export async function replaceDirectory(directory: string, files: readonly File[]): Promise<void> {
  await mkdir(directory, { recursive: true })
  for (const { name, contents } of files) {
    const temporaryPath = `${directory}/${name}.${process.pid}.part`
    await writeFile(temporaryPath, contents)
    await rename(temporaryPath, `${directory}/${name}`)
  }
  for (const name of await readdir(directory)) {
    const isStale = !name.endsWith('.part') && files.every((file) => file.name !== name)
    if (isStale) await rm(`${directory}/${name}`, { force: true })
  }
}
