/** Receives the declarations of a jar that the command line has parsed. */
import * as z from 'zod/mini'
import { type ClassOutline, LocalJarHead, LocalJarLine } from '../../api-types/compare.ts'
import { utf8 } from '../../base/bytes.ts'
import { parseFileName } from '../advisories/contents/names.ts'
import { parseGav } from '../model/coordinates.ts'
import { orThrow, ReadFailure } from '../store/read-failure.ts'
import type { Classes } from './classes/hierarchy.ts'
import { RETAINED_BYTES_MAX, TOO_MANY_CLASSES } from './classes/jar-classes.ts'
import { PackedOutline } from './classes/packed-outline.ts'
import type { Pause } from './classes/steps.ts'
import { effectivePoms, type Side, type SourceFiles } from './side.ts'
import { fail, type VisibleFiles } from './visible-files.ts'

export type LocalJar = LocalJarHead & { readonly classes: Classes; readonly sources: SourceFiles }

/** A line is parsed in one step. This is enough for a class with 10,000 members. */
const LINE_LENGTH_MAX = 2_000_000

const USAGE = 'The request body must describe a jar, as sent by: aether diff <jar>'

/** Each jar is a comparison of its own, and all of them share one time limit. */
const JARS_MAX = 200

const Line = z.union([LocalJarLine, LocalJarHead])

/** Reads jars that each begin with their head. */
export async function receiveLocalJars(
  body: AsyncIterable<Uint8Array> | undefined,
  pause: Pause,
): Promise<[LocalJar, ...LocalJar[]]> {
  const jars: LocalJar[] = []
  let classes = new Map<string, ClassOutline>()
  let entries = new Map<string, { sizeBytes: number; crc32: number }>()
  for await (const text of linesOf(body, pause)) {
    const line = jars.length === 0 ? parseLine(LocalJarHead, text) : parseLine(Line, text)
    if ('outline' in line) classes.set(line.outline.name, PackedOutline.of(line.outline))
    else if ('source' in line) entries.set(line.source, line)
    else {
      if (jars.length === JARS_MAX) fail('too-large', `A release can have up to ${JARS_MAX} jars.`)
      classes = new Map()
      entries = new Map()
      jars.push({ ...line, classes, sources: { entries } })
    }
  }
  const [first, ...others] = jars
  return first ? [first, ...others] : fail('invalid', USAGE)
}

function parseLine<T>(schema: z.ZodMiniType<T>, text: string): T {
  try {
    return schema.parse(JSON.parse(text))
  } catch {
    return fail('invalid', USAGE)
  }
}

async function* linesOf(body: AsyncIterable<Uint8Array> | undefined, pause: Pause) {
  const decoder = new TextDecoder('utf-8')
  let sizeBytes = 0
  let rest = ''
  try {
    for await (const piece of body ?? []) {
      sizeBytes += piece.length
      if (sizeBytes > RETAINED_BYTES_MAX || rest.length > LINE_LENGTH_MAX) {
        fail('too-large', `The jar ${TOO_MANY_CLASSES}.`)
      }
      const lines = (rest + decoder.decode(piece, { stream: true })).split('\n')
      rest = lines.pop() ?? ''
      yield* lines
      await pause()
    }
  } catch (cause) {
    if (cause instanceof ReadFailure) throw cause
    fail('invalid', 'The request body ended early. Try again.')
  }
  if (rest !== '') yield rest
}

/** Reads the version from the jar's POM, or else from its file name. */
function versionOf({ inventory: { name, pom }, request: { artifact } }: LocalJar) {
  if (pom?.artifact.startsWith(`${artifact}:`)) return parseGav(pom.artifact).version
  return parseFileName(name)?.version
}

export function localSide(files: VisibleFiles, jar: LocalJar): Side {
  const { inventory, classes, sources, isMultiRelease } = jar
  const { name, pom } = inventory
  let effective: ReturnType<Side['pom']> | undefined
  return {
    label: name,
    version: versionOf(jar),
    origin: 'local',
    classes: async () => ({ classes, isMultiRelease }),
    async pom() {
      effective ??= pom && effectivePoms(files, false).of(parseGav(pom.artifact), utf8(pom.text))
      return effective
    },
    contents: async () =>
      orThrow(await files.parts.contents.ofLocalFile(files.scope, { inventory })),
    async sources() {
      if (sources.entries.size === 0) fail('not-found', `${name} has no sources jar next to it.`)
      return sources
    },
  }
}
