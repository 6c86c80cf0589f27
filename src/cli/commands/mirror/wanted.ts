import { listWanted } from '../../../api-types/mirror.ts'
import { err, ok } from '../../../base/result.ts'
import { callRepository } from '../../../client/api.ts'
import type { Failure } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import { warn } from '../../output/warn.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'

const HEADER = [
  '# Artifacts that builds could not download, without blocked versions, and without groupIds',
  '# that are deployed here or listed in private_groups. Other internal names may appear.',
  '# Delete the lines that must not leave this network. Then, outside:',
  '#   aether mirror fetch --closure <site> <this file>',
]

/** Implements `aether mirror wanted`. Its output is a list that `aether mirror fetch` reads. */
export async function wanted(session: Session): CommandOutcome {
  const listed = await callRepository(session.server, listWanted, {})
  if (!listed.ok) return err(explainOldServer(listed.error, 'this command'))
  const { wanted: lines, isFull } = listed.value
  if (isFull) warn(session, 'The list is full, so the oldest requests may have been dropped.')
  const entries = lines.length === 0 ? ['# The list is empty.'] : lines.map(plain)
  return ok({ data: listed.value, text: [...HEADER, ...entries].join('\n') })
}

/** Explains the 404 of a server that lacks the admin method behind `subject`. */
export function explainOldServer(failure: Failure, subject: string): Failure {
  if (failure.statusCode !== 404) return failure
  const message = `${subject} requires server version 0.9.0 or later`
  return { ...failure, message, next: 'To check the version: aether status' }
}
