export type TreeEntry = {
  /** A directory's name ends with a slash, and may have several segments. */
  readonly name: string
  /** The paths below a directory, relative to it. */
  readonly below?: readonly string[]
}

/** Lists the top level of `paths`, directories first. A chain of lone directories is one entry. */
export function treeEntriesOf(paths: readonly string[]): TreeEntry[] {
  const groups = Map.groupBy(paths, (path) => path.slice(0, path.indexOf('/') + 1))
  const files = groups.get('') ?? []
  groups.delete('')
  const directories = Array.from(groups.values(), (members): TreeEntry => {
    const name = commonDirectoryOf(members)
    return { name, below: members.map((path) => path.slice(name.length)) }
  })
  return directories.concat(files.map((name) => ({ name })))
}

function commonDirectoryOf(paths: readonly string[]): string {
  const parentOf = (path: string) => path.slice(0, path.lastIndexOf('/', path.length - 2) + 1)
  let directory = parentOf(paths[0] ?? '')
  for (const path of paths) {
    while (!path.startsWith(directory)) directory = parentOf(directory)
  }
  return directory
}
