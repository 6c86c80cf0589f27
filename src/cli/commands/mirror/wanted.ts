import { listWanted } from '../../../api-types/mirror.ts'
import { ok, type Result } from '../../../base/result.ts'
import { callRepository } from '../../../client/api.ts'
import type { Failure } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import { SitePoms } from '../../../client/site-poms.ts'
import { formatMarks } from '../../../maven/index.ts'
import { type Lines, ProjectList } from '../../../mirror/project-list.ts'
import { TaskProgress } from '../../output/task-progress.ts'
import { warn } from '../../output/warn.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'

/** Its lines are short and have no commas, so that mail and spreadsheets leave them alone. */
const HEADER = [
  '# Artifacts that builds need. Blocked versions and private',
  '# or deployed groupIds are left out.',
  '# Other internal names may appear.',
  '# Delete the lines that must not leave this network.',
  '# Lines with an = request nothing. They tell the outside',
  '# who asks and what the projects already have.',
  '# Put a # before any remark. Then run this outside:',
  '#   aether mirror fetch --closure <site> <this file>',
]

const HELD_BACK =
  "These names may be your own, so they are not on the list. If one is a third party's, add its line by hand:"

const UNRESOLVED =
  'These have no exact version or name, so they are not on the list. Add each by hand, with a version:'

/** Implements `aether mirror wanted`. Its output is a list that `aether mirror fetch` reads. */
export async function wanted(projects: readonly string[], session: Session): CommandOutcome {
  const requested = await callRepository(session.server, listWanted, {})
  if (!requested.ok) return requested
  const listed = await withProjects(requested.value, projects, session)
  if (!listed.ok) return listed
  const { isFull } = requested.value
  const { wanted: lines, heldBack = [], unresolved = [], context } = listed.value
  if (isFull) warn(session, 'The list is full, so the oldest requests may have been dropped.')
  warnAbout(heldBack, HELD_BACK, session)
  warnAbout(unresolved, UNRESOLVED, session)
  const entries =
    lines.length === 0 ? ['# The list is empty.'] : [...formatMarks(context), ...lines]
  // The JSON may leave the network too, so it has no names that were held back.
  const data = { wanted: lines, isFull, heldBackCount: heldBack.length, unresolved, ...context }
  return ok({ data, text: [...HEADER, ...entries.map(plain)].join('\n') })
}

async function withProjects(
  requested: Lines,
  projects: readonly string[],
  session: Session,
): Promise<Result<Lines, Failure>> {
  if (projects.length === 0) return ok(requested)
  using progress = new TaskProgress(session)
  const site = new SitePoms(session.server, session.repository ?? 'public', (done) =>
    progress.show({ message: 'Reading POMs', done }),
  )
  const list = new ProjectList(site, session.environment, (text) => warn(session, text))
  for (const project of projects) {
    const added = await list.add(project)
    if (!added.ok) return added
  }
  return await list.mergeWith(requested)
}

function warnAbout(names: readonly string[], heading: string, session: Session): void {
  if (names.length > 0) warn(session, heading)
  for (const name of names) session.environment.stderr.write(`  ${plain(name)}\n`)
}
