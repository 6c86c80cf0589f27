/** The causes that a log shows by itself, and the advice for the tool that printed it. */
import { STAGE_PREFIX } from '../../base/stage-marker.ts'
import type { BuildFailure, BuildTool, FailedRequest } from '../failed-request.ts'
import { isUnknownPrefix } from './errors.ts'
import type { BuildLog } from './read-log.ts'

/** Why a tool sends no token, although it has one. */
const SENDING = {
  Maven:
    'In settings.xml, the id of the server must be the id of the repository or mirror. Maven 3.10 also needs the same host and port in the POM as in the settings.',
  Gradle: 'Give it as the password of PasswordCredentials, for plugins also in pluginManagement.',
  sbt: 'The realm and host in the credentials file must match.',
}

const TOKEN_FILES = {
  Maven: 'settings.xml',
  Gradle: 'gradle.properties',
  sbt: 'the credentials file',
}

const REFRESHING = {
  Maven: 'Run Maven with -U, because it caches failed lookups.',
  Gradle: 'Run Gradle with --refresh-dependencies.',
  sbt: 'Run sbt update.',
}

/** The usual meanings of statuses, since sbt does not print the server's reason. */
const DEPLOY_STATUSES: Readonly<Record<number, string>> = {
  400: ', which usually means that the repository does not take this kind of version',
  405: ', so the repository is a group, a proxy or read-only',
  409: ', so the release exists already',
}

const OWN_FAILURE = 'The cause is in the build, not in the repository.'

/** Errors that name no failed request, but have a known cause. The first match counts. */
const BUILD_CAUSES = [
  [
    /zip END|ZipException|zip file is empty|Invalid or corrupt jar/,
    'A jar on this machine is damaged. Delete it, and run the build again.',
  ],
  [/Dependency Locking|lock state/, 'The lock file is outdated. Run Gradle with --write-locks.'],
  [
    /version' for \S+ is missing|Could not find \S+:\.$/m,
    'A dependency has no version. Add one, or a BOM that manages it.',
  ],
  [/inside distributionManagement/, 'The POM has no distributionManagement. Add one.'],
  [/JVM runtime version|class file (?:has wrong )?version/, 'A dependency needs a newer Java.'],
  [
    /Compilation fail|test failures|failing tests/,
    `The code does not compile, or its tests fail. ${OWN_FAILURE}`,
  ],
  [
    /version conflict|version constraints/,
    'Dependencies require different versions. Choose one with dependencyManagement or a constraint.',
  ],
  [
    /verification failed/,
    "A file is not in Gradle's verification metadata, or differs from it. Check the file before you use --write-verification-metadata.",
  ],
  [/variant|capabilit|Malformed POM|Non-parseable|valid version|insecure prot/, OWN_FAILURE],
] as const

export function retryAdvice(tool: BuildTool | undefined): string {
  return tool ? REFRESHING[tool] : 'Run the build again, Maven with -U.'
}

/** Returns the cause of a failure, if it does not depend on what the server has. */
export function explainFromLog(failure: BuildFailure & Partial<FailedRequest>): string | undefined {
  const { tool = 'The build', status, fault, quote, host, repository } = failure
  const reason = quote ? `: “${quote}”.` : '.'
  if (failure.version?.includes('${')) {
    return `${failure.neededBy ?? 'A POM'} was published with an unresolved property. Publish it with flatten-maven-plugin.`
  }
  if (fault === 'offline') return `${tool} ran offline, and has not cached this. Run it online.`
  if (fault === 'unreadable' && /doctype/i.test(reason)) {
    return `${tool} got a web page instead of a POM, probably the sign-in page of a gateway.`
  }
  if (fault === 'unreadable') return `${tool} downloaded its metadata, but cannot read it${reason}`
  if (fault === 'login-loop') {
    return "The build's token is probably not valid: Java reports a repeated 401 as too many redirects."
  }
  if (fault === 'transfer' && /PKIX/.test(reason)) {
    return `Java does not trust the certificate of ${host}. Import its CA into the JDK's truststore.`
  }
  if (fault === 'transfer') {
    const advice = /checksum/i.test(reason)
      ? ''
      : ' Check the URL, the HTTP proxy, the network and the certificate.'
    return `The request to ${host} failed without an HTTP status${reason}${advice}`
  }
  // Maven may name only one of the repositories that lack a file.
  const isRefused = status !== undefined && (status !== 404 || failure.isDeploy)
  if (isRefused && host !== undefined && repository === undefined) {
    return `${host} answered ${status} for a URL that is not a repository of this server${reason}`
  }
  if (status === 401) return explainUnauthorized(failure)
  if (status === undefined || !repository?.startsWith(STAGE_PREFIX)) return undefined
  return describeAnswer(failure) ?? `${repository} is closed, or does not have this file.`
}

function explainUnauthorized({ tool, quote = '' }: BuildFailure): string {
  const sending = tool ? SENDING[tool] : "Check the build's settings."
  const renewing = `Create a new token${tool ? `, and put it into ${TOKEN_FILES[tool]}` : ''}.`
  if (quote.startsWith('Token needed')) return `The build sent no token. ${sending}`
  if (/^$|^Unauthorized/.test(quote)) {
    return `The build sent no token, or a token that is not valid. ${sending}`
  }
  if (/^Wrong credentials(?!.*(?:variable|get a token))/.test(quote)) {
    return `The build's token was revoked, or was copied wrongly. ${renewing}`
  }
  const isExpired = quote.startsWith('Token expired')
  return `The server refused the build's credentials: “${quote}”. ${isExpired ? renewing : ''}`.trim()
}

/** Quotes the server's answer to a failed request, unless that is only "not found". */
export function describeAnswer({ status, quote, isDeploy }: BuildFailure): string | undefined {
  if (status === undefined || status === 404) return undefined
  const note = quote?.includes('too new') ? ' The proxy has a minimum age for versions.' : ''
  if (quote) return `The server answered ${status}: “${quote}”.${note}`
  return `The server answered ${status}${(isDeploy && DEPLOY_STATUSES[status]) || ''}.`
}

/** Explains a text that has no failed request for an artifact, or says that it cannot. */
export function explainWithoutArtifact(log: BuildLog) {
  const { other, error, details, pomWarning, isTaskFailure, hasSucceeded } = log
  if (other) return explainFromLog(other) ?? describeAnswer(other)
  if (hasSucceeded) return 'The build in this log succeeded.'
  if (error === undefined) return undefined
  if (isUnknownPrefix(error)) {
    return 'Maven knows no plugin with this prefix. Check its spelling, and that the repository has a proxy of Maven Central.'
  }
  const verdict =
    BUILD_CAUSES.find(([pattern]) => pattern.test(details))?.[1] ??
    (isTaskFailure
      ? OWN_FAILURE
      : 'The log names no failed download or deploy, so the cause is not known here.')
  const guess = pomWarning ? ` A missing class may follow from the warning “${pomWarning}”.` : ''
  return `${verdict} The build says: “${error}”${guess}`
}

/** Explains a 403 from a repository that the user cannot see. The server hides whether it exists. */
export function describeUnknownRepository(name: string): string {
  return `${name} does not exist, or you may not use it. Check the URL: builds usually download from /repository/public. If it is right, ask an administrator for a grant.`
}
