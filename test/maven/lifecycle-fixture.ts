import { hash } from 'node:crypto'
import { onTestFinished } from 'vitest'
import { FindingWarnings } from '../../src/maven/advisories/findings/warnings.ts'
import { runCleanup as run } from '../../src/maven/lifecycle/cleanup/run-cleanup.ts'
import { findDependents } from '../../src/maven/lifecycle/deletion/dependents.ts'
import { findTrashedNeeds } from '../../src/maven/lifecycle/deletion/trashed-needs.ts'
import { findModulesToDelete } from '../../src/maven/lifecycle/modules-to-delete.ts'
import { promotionMethod } from '../../src/maven/lifecycle/promotion/promotion-admin.ts'
import { findHostedRelease, findTrashedRelease } from '../../src/maven/lifecycle/release-modules.ts'
import { parseLayout } from '../../src/maven/model/layout.ts'
import { blockMethods } from '../../src/maven/policy/blocks/block-admin.ts'
import { usageMethod } from '../../src/maven/policy/usage/usage-admin.ts'
import { readContent } from '../../src/maven/store/content.ts'
import { newRemovalCause } from '../../src/maven/write/removal.ts'
import { trashMethods } from '../../src/maven/write/trash/trash-admin.ts'
import { createPrincipal } from '../../src/slice/index.ts'
import { pomOf } from './dependencies/poms.ts'
import { deployerNamed, openRepository } from './fixture.ts'
import { pace } from './idle-pace.ts'

export const DAY_MINUTES = 24 * 60

const ADMIN = [{ action: 'administer' }]

/** The hosted repositories `r` and `staging` with their admin methods, closed after the test. */
export async function openLifecycle(settings = {}) {
  const opened = await openRepository('any', undefined, settings)
  onTestFinished(() => opened.close())
  const { deployer, reader, store } = opened
  const staging = { type: 'hosted', versions: 'any', adminOnly: false }
  opened.repositories.use([{ name: 'staging', settings: staging, since: 1, revision: 1 }])
  const repositoryOf = (name) => unwrap(opened.repositories.find(name))
  const warnings = new FindingWarnings({ advisories: opened.advisories })
  const core = () => opened
  const methods = [
    ...trashMethods(core, {
      findModules: findModulesToDelete,
      findTrashedRelease,
      findTrashedNeeds: (restored) => findTrashedNeeds(opened, restored),
      findDependents: (target, call) => findDependents({ ...opened, pace }, target, call),
    }),
    ...blockMethods(core, findHostedRelease),
    promotionMethod(core, (...query) => warnings.ofVersions(...query)),
    usageMethod(core),
  ]

  /** The outcome of an upload, or the kind of its refusal. */
  async function put(path, body, to = 'r', by = 'ci') {
    const bytes = Buffer.from(body)
    const request = {
      repository: repositoryOf(to),
      path,
      sizeBytes: bytes.length,
      actor: deployerNamed(by),
    }
    const upload = await deployer.begin(request)
    const stored = upload.ok ? await upload.value.receive(once(bytes)) : upload
    return stored.ok ? stored.value.outcome : stored.error.kind
  }

  /** Deploys `g:a:v` as Maven does: the jar, the POM, further files, and the metadata last. */
  async function deploy(
    name,
    { to = 'r', by = 'ci', jar = `jar of ${name}`, pom = '', more = [] } = {},
  ) {
    const { artifactDirectory, stem, version } = pathsOf(name)
    const files = [
      [`${stem}.jar`, jar],
      [`${stem}.pom`, `<project>${pom}</project>`],
      ...more.map((ending) => [stem + ending, `${ending} of ${name}`]),
      [`${artifactDirectory}/maven-metadata.xml`, metadataNaming(version)],
    ]
    for (const [path, body] of files) {
      const outcome = await put(path, body, to, by)
      if (!/^(created|replaced|unchanged)$/.test(outcome)) throw new Error(`${path}: ${outcome}`)
    }
  }

  /** The text of a file, or the kind of the refusal. */
  async function get(path, from = 'r') {
    const layout = parseLayout(path)
    if (layout.kind === 'metadata') {
      const made = await reader.metadata(repositoryOf(from), layout)
      return made.ok ? Buffer.from(made.value.bytes).toString() : made.error.kind
    }
    const found = await reader.file(repositoryOf(from), layout)
    if (!found.ok) return found.error.kind
    const bytes = await readContent(store.blobs, unwrap(await reader.source(found.value)))
    return Buffer.from(unwrap(bytes)).toString()
  }

  async function runCleanup(
    rules,
    { inUse = [], isScheduled = false, isDryRun = false, of = 'r' } = {},
  ) {
    const artifactsInUse = async () => ({ ok: true, value: inUse })
    return run(
      { ...opened, pace, artifactsInUse },
      {
        repository: { ...repositoryOf(of), ...rules },
        cause: isDryRun
          ? undefined
          : newRemovalCause(store, { entryPoint: 'cleanup', name: 'alice' }),
        isScheduled,
        isCancelled: () => false,
      },
    )
  }

  /** Deploys each `g:a:v` with a POM in the short form of `pomOf`. */
  async function deployProjects(projects, to = 'r') {
    for (const [name, { by, ...project }] of Object.entries(projects)) {
      const pom = pomOf(name, project).replace(/<\/?project\b.*?>/g, '')
      await deploy(name, { to, by, pom })
    }
  }

  return {
    ...opened,
    pace,
    deployProjects,
    put,
    deploy,
    get,
    jar: (name, from = 'r') => get(`${pathsOf(name).stem}.jar`, from),
    async versions(artifact, from = 'r') {
      const [groupId, artifactId] = artifact.split(':')
      return unwrap(await reader.versions(repositoryOf(from), { groupId, artifactId }))
    },
    /** The result of an admin method, or its refusal. */
    async admin(name, input, permissions = ADMIN) {
      const method = methods.find((each) => each.describe().name === name)
      const done = await method.invoke(input, {
        principal: createPrincipal({ name: 'alice', isAnonymous: false, permissions }),
        signal: new AbortController().signal,
        progress: () => {},
        audit: (subject) => opened.audit.record({ action: name, subject }),
      })
      return done.ok ? done.value : done.error
    },
    /** Applies rules to `r`, and gives the versions that were taken. */
    async cleanUp(rules, options) {
      return unwrap(await runCleanup(rules, options)).listed.map((it) => it.artifact.split(':')[2])
    },
    runCleanup,
    download(name, user = 'bob', ending = '.jar') {
      const layout = parseLayout(pathsOf(name).stem + ending)
      opened.counter.count(`r/${layout.artifactDirectory}`, layout, user, true)
    },
    block(...targets) {
      opened.blocks.use(targets.map((target) => ({ target, reason: 'CVE-1', by: '', timeMs: 0 })))
    },
    hasBlob: async (body) => (await store.blobs.stat(hash('sha256', body))).ok,
  }
}

/** A body that is too large to be stored with its record. */
export function large(letter) {
  return letter.repeat(70_000)
}

export function pathsOf(name) {
  const [groupId, artifactId, version] = name.split(':')
  const artifactDirectory = `${groupId.replaceAll('.', '/')}/${artifactId}`
  const directory = `${artifactDirectory}/${version}`
  return { artifactDirectory, directory, stem: `${directory}/${artifactId}-${version}`, version }
}

export function unwrap(result) {
  if (!result.ok) throw new Error(JSON.stringify(result.error))
  return result.value
}

function metadataNaming(version) {
  return `<metadata><versioning><versions><version>${version}</version></versions></versioning></metadata>`
}

async function* once(bytes) {
  yield bytes
}
