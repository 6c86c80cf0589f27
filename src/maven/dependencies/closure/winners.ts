import { formatGav } from '../../model/coordinates.ts'
import { conflictKey, type Dependency, fileOf } from '../dependency.ts'
import { extensionsOf } from '../lists/wanted.ts'
import { once } from './closure-files.ts'
import type { Companions } from './companions.ts'
import { nodeKey } from './dependency-graph.ts'
import type { GraphParts } from './gradle-graph.ts'

/** A version that may be on a class path, and the lines of the list that have led to it. */
export type Winner = { readonly node: Dependency; readonly lines: Set<string> }

/** Fetches the files of the versions that may be on a class path. */
export class Winners {
  /** The winners by their coordinates, in the order of their discovery. */
  readonly all = new Map<string, Winner>()
  readonly #parts: GraphParts
  readonly #companions: Companions
  readonly #fetches = new Map<string, Promise<void>>()

  constructor(parts: GraphParts, companions: Companions) {
    this.#parts = parts
    this.#companions = companions
  }

  /** Fetches the file that Maven takes. */
  addFile(node: Dependency, line: string): Promise<void> {
    this.#note(node, line)
    return this.#fetchFile(node)
  }

  /** Fetches the files that Gradle takes. */
  addVariants(node: Dependency, line: string): Promise<void> {
    this.#note(node, line)
    return once(this.#fetches, `variants of ${nodeKey(node)}`, async () => {
      const { files, poms } = this.#parts
      const module = await files.module(node)
      if (module === undefined || node.classifier !== '') await this.#fetchFile(node)
      await this.#fetchAttachments(node)
      for (const file of module?.files ?? []) {
        // The file may belong to another version, whose POM the next project needs.
        await Promise.all([files.require(file), poms.of(file)])
      }
    })
  }

  #note(node: Dependency, line: string): void {
    once(this.all, formatGav(node), () => ({ node, lines: new Set<string>() })).lines.add(line)
  }

  /** Fetches a winner's further files, and returns whether it has any. */
  async #fetchAttachments(node: Dependency): Promise<boolean> {
    const attachments = this.#companions.attachmentsOf(fileOf(node))
    return (await Promise.all(attachments.map((it) => this.#parts.files.probe(it)))).includes(true)
  }

  #fetchFile(node: Dependency): Promise<void> {
    return once(this.#fetches, `${conflictKey(node)}:${node.version}`, async () => {
      const { files, poms } = this.#parts
      const pom = await poms.of(node)
      const file = fileOf(node)
      const hasAttachments = await this.#fetchAttachments(node)
      if (await files.probe(file)) return
      if (pom?.relocation !== undefined) return
      const isMainJar = file.extension === 'jar' && file.classifier === undefined
      if (isMainJar && hasAttachments && pom?.packaging === 'jar') return
      // Without a jar, the packaging names the main file, which may be the POM itself.
      const [extension = 'jar'] = extensionsOf(pom ?? file, pom?.packaging ?? 'jar')
      await files.require(isMainJar ? { ...file, extension } : file)
    })
  }
}
