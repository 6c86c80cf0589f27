import { setTimeout as sleep } from 'node:timers/promises'
import { expect } from 'vitest'
import type { Actor } from '../../../node/access/fixture.ts'
import { stemOf, zipOf } from '../../search/on-nodes/fixture.ts'

/** The entry that Maven writes into each jar. */
export function propertiesOf(coordinates: string): Record<string, string> {
  const [groupId, artifactId, version] = coordinates.split(':')
  const text = `#Created by Maven\r\nversion=${version}\r\ngroupId=${groupId}\r\nartifactId=${artifactId}\r\n`
  return { [`META-INF/maven/${groupId}/${artifactId}/pom.properties`]: text }
}

/** A jar that says what it is. */
export function libraryOf(coordinates: string, files = {}): Promise<Buffer> {
  return zipOf({ ...propertiesOf(coordinates), ...files })
}

/** Deploys files by their endings. */
export async function deployFiles(
  actor: Actor,
  coordinates: string,
  files,
  repository = 'releases',
) {
  for (const [ending, body] of Object.entries(files)) {
    const sent = await actor.send('PUT', `${repository}/${stemOf(coordinates)}${ending}`, body)
    expect(sent.status, sent.text).toBeLessThan(300)
  }
}

/** The first answer of `affected` with everything indexed, which takes a while on a slow machine. */
export async function affected(actor: Actor, target: string) {
  for (; ; await sleep(100)) {
    const answer = await actor.json(`affected ${target}`)
    if (!answer.isIndexing && answer.coverage.notIndexed === 0) return answer
  }
}

/** The hosted part as `artifactId versions: evidence chain`. */
export async function hostedWith(actor: Actor, target: string): Promise<string[]> {
  const { hosted } = await affected(actor, target)
  return hosted.map(({ artifactId, versions, library }) =>
    `${artifactId} ${versions}: ${library.evidence} ${library.chain.join(' > ')}`.trim(),
  )
}
