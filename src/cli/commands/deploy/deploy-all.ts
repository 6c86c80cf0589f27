import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { err, ok } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { badUsage, type Failure, refused } from '../../../client/failure.ts'
import type { Gav } from '../../../maven/index.ts'
import type { CommandOutcome, Report, Session } from '../../session/session.ts'
import { warnOfClaims } from './claim-warning.ts'
import { confirmUpload, type NewUpload } from './confirmation.ts'
import { type ConfirmUpload, type DeployFlags, deploy, POM } from './deploy.ts'

/** Implements `aether deploy`. Deploys the files in order, and stops at the first failure. */
export async function deployAll(
  files: readonly string[],
  { allowMissingParent = false, ...flags }: DeployFlags & { readonly allowMissingParent?: boolean },
  session: Session,
): CommandOutcome {
  const usageError = checkForCoordinates(files, session.environment.cwd)
  if (usageError !== undefined) return err(usageError)
  const siblingPoms = files.filter((file) => POM.test(file))
  const uploaded: Gav[] = []
  const confirm = (upload: NewUpload) => {
    uploaded.push(upload.gav)
    return confirmUpload(upload, { siblingPoms, allowMissingParent }, session)
  }
  const deployed = await deployInOrder(files, flags, session, confirm)
  if (deployed.ok) await warnOfClaims(uploaded, session)
  return deployed
}

async function deployInOrder(
  files: readonly string[],
  flags: DeployFlags,
  session: Session,
  confirm: ConfirmUpload,
): CommandOutcome {
  const [firstFile = ''] = files
  if (files.length === 1) return deploy(firstFile, flags, session, confirm)
  const singleFileFlag = (['artifact', 'classifier', 'pom'] as const).find((name) => flags[name])
  if (singleFileFlag !== undefined) {
    return err(
      badUsage(`--${singleFileFlag} requires a single file, but ${files.length} were given`),
    )
  }
  const reports: Report[] = []
  for (const file of files) {
    const deployed = await deploy(file, flags, session, confirm)
    if (!deployed.ok) {
      const reason = deployed.error.message
      const message = reason.startsWith(file) ? reason : `${file}: ${reason}`
      const deployedFiles = files.slice(0, reports.length).join(', ') || 'none'
      const lines = [...(deployed.error.lines ?? []), `Already deployed: ${deployedFiles}.`]
      return err({ ...deployed.error, message, lines })
    }
    reports.push(deployed.value)
  }
  // Print only the first line of each report: all dependency snippets would flood the terminal.
  const text = reports.map((report) => report.text.split('\n', 1)[0]).join('\n')
  return ok({ data: { artifacts: reports.map(({ data }) => data) }, text })
}

/**
 * Rejects coordinates that are passed as a file, as in `aether deploy app.jar com.acme:app:1.0`.
 * The check runs first, so that the jar is not stored under other coordinates.
 */
function checkForCoordinates(files: readonly string[], cwd: string): Failure | undefined {
  const gav = files.find((file) => GAV.test(file) && !existsSync(resolve(cwd, file)))
  if (gav === undefined) return undefined
  const [group = '', artifact = '', version = ''] = gav.split(':')
  const flags = ['--group', group, '--artifact', artifact, '--version', version]
  return refused(
    `${gav} is not a file`,
    `Specify coordinates as: ${flags.map(shellWord).join(' ')}`,
  )
}

const GAV = /^[\w.-]+:[\w.-]+:[^:/\\]+$/
