/**
 * The causes that a log proves by itself, and the advice for the tool that printed it. Whatever
 * depends on the server is in `maven/diagnosis`.
 */
import { describeAnswer, retryAdvice } from '../../api-types/diagnosis-text.ts'
import { STAGE_PREFIX } from '../../base/stage-marker.ts'
import type { BuildFailure, FailedRequest } from '../failed-request.ts'
import type { BuildLog } from './read-log.ts'

type Meanings = readonly (readonly [RegExp, string])[]

const TOKEN_FILES = {
  Maven: 'settings.xml',
  Gradle: 'gradle.properties',
  sbt: 'the credentials file',
}

/** The statuses with which no repository of Aether answers. */
const GATEWAY_STATUSES = [407, 502, 504]

/** What Java's reasons for a request without a status mean. The first match counts. */
const TRANSFER_FAULTS: Meanings = [
  [
    /PKIX path building/,
    "Java does not trust the certificate. Import its CA into the JDK's truststore.",
  ],
  [/validity check|NotAfter/, 'The certificate has expired, or is not valid yet.'],
  [/subject alternative|No name matching/i, 'The certificate is for another host name.'],
  [/unrecognized SSL|plaintext/, 'The URL has https, but this port speaks plain HTTP.'],
  [
    /Blocked mirror/,
    'Maven blocks repositories with http URLs. Use https, or a mirror of * in settings.xml.',
  ],
  [
    /UnknownHost|not known|No such host|name resolution|No address/i,
    'The host name does not resolve.',
  ],
  [/Connection refused/, 'Nothing accepts connections at that address and port.'],
  [/timed out/i, 'No answer came in time.'],
  [/checksum/i, 'The build could not verify the checksum of the file.'],
  [
    /No space left|Permission denied|AccessDenied|Read-only file/,
    "The build's machine cannot write the file.",
  ],
]

/** What the errors without a failed request mean, where their own words do not say what to do. */
const BUILD_ERRORS: Meanings = [
  [
    /zip END|ZipException|zip file is empty|Invalid or corrupt jar/,
    "A jar is damaged. Delete the build's copy. If a new download is damaged too, it was published so.",
  ],
  [
    /Dependency Locking|lock state/,
    'The dependencies differ from the lock file. If that is intended, run Gradle with --write-locks.',
  ],
  [
    /version' for \S+ is missing|Could not find \S+:\.$/m,
    'A dependency has no version. Add one, or a BOM that manages it.',
  ],
  [
    /(?:Invalid \w+ Request|valid version|valid id|absolute path).*\$\{/,
    'A property is not defined.',
  ],
  [
    /inside distributionManagement/,
    "The POM's distributionManagement has no repository for this version. Add one.",
  ],
  [
    /at specified path/,
    "A dependency with the scope system names a file that the build's machine lacks, as JDKs since 9 lack tools.jar. Exclude it, or upgrade what needs it.",
  ],
  [
    /JVM runtime version|class file (?:has wrong )?version|(?:target|source) release:|release version \d+ not/,
    'This needs a newer Java than the build uses or targets.',
  ],
  [/Unsupported class file major/, 'A tool of the build is too old for this version of Java.'],
  [
    /version conflict|version constraints/,
    'The required versions exclude each other. Choose one with dependencyManagement or a constraint.',
  ],
  [
    /Dependency verification failed/,
    "A file is not in Gradle's verification metadata, or differs from it. Check the file before you use --write-verification-metadata.",
  ],
  [
    /properties are missing for/,
    'The build has no credentials. Set them in ~/.gradle/gradle.properties.',
  ],
  [
    /No plugin found for prefix/,
    'Maven knows no plugin with this prefix. Check its spelling, or name the plugin in the POM or its groupId in pluginGroups.',
  ],
  [/Compilation fail/, 'The code does not compile.'],
  [/test failures|failing tests/, 'Tests fail.'],
]

function meaningOf(text: string, meanings: Meanings): string | undefined {
  return meanings.find(([pattern]) => pattern.test(text))?.[1]
}

/** Returns the cause of a failure, if it does not depend on what the server has. */
export function explainFromLog(failure: BuildFailure & Partial<FailedRequest>): string | undefined {
  const cause = explainVersion(failure) ?? explainFault(failure) ?? explainStatus(failure)
  if (cause === undefined || !failure.isCached || failure.status === 404) return cause
  return `The build repeats an earlier failure. ${retryAdvice(failure.tool)} Back then: ${cause}`
}

function explainVersion({ version = '', neededBy, tool, status }: Partial<FailedRequest>) {
  if (version.includes('$')) {
    if (neededBy)
      return `${neededBy} was published with the unresolved property ${version}. Its publisher must resolve that, as flatten-maven-plugin does.`
    const quoting = tool === 'Gradle' ? ' Groovy replaces variables only in double quotes.' : ''
    return `The variable in the version ${version} was not replaced.${quoting}`
  }
  if (version !== 'unspecified' || (status !== 404 && status !== 409)) return undefined
  return `Gradle gives the version “unspecified” to a project that sets none. Set its version, and publish ${neededBy ?? 'it'} again.`
}

function explainFault({ tool, fault, quote = '', host = 'the server' }: BuildFailure) {
  const reason = quote ? `: “${quote}”.` : '.'
  const build = tool ?? 'The build'
  if (fault === 'offline') return `${build} ran offline, and has not cached this. Run it online.`
  if (fault === 'unreadable') {
    return /doctype|html/i.test(quote)
      ? `${build} got a web page instead of a POM. Open the URL to see what answers, such as the sign-in page of a gateway.`
      : `${build} downloaded its metadata, but cannot read it${reason}`
  }
  if (fault === 'login-loop') {
    return "Java gave up after too many attempts. It does so if the build's token is not valid, or if redirects form a loop."
  }
  if (fault === undefined) return undefined
  const [, peer] = /Connect to (?:\w+:\/\/)?([\w.-]+:\d+)/.exec(quote) ?? []
  const isProxied = peer !== undefined && peer !== host && peer.replace(/:(?:80|443)$/, '') !== host
  const advice = isProxied
    ? `The build connects to ${peer} instead. Check its HTTP proxy settings, or what redirects it there.`
    : meaningOf(quote, TRANSFER_FAULTS)
  return `The request to ${host} failed without an HTTP status${reason} ${advice ?? ''}`.trim()
}

function explainStatus(failure: BuildFailure): string | undefined {
  const { tool, status, quote = '', host, repository, isDeploy } = failure
  if (status === undefined) return undefined
  const reason = quote ? `: “${quote}”.` : '.'
  // sbt prints no reason, so its 413 may be Aether's.
  const isForeign =
    status === 413
      ? tool !== 'sbt' && !quote.startsWith('Too large')
      : GATEWAY_STATUSES.includes(status)
  if (isForeign) {
    return `An HTTP proxy or gateway between the build and the repository answered ${status}${reason} Aether does not answer so.`
  }
  // Maven may name only one of the repositories that lack a file.
  if ((status !== 404 || isDeploy) && host !== undefined && repository === undefined) {
    return `${host} answered ${status} for a URL that is not a repository of this server${reason}`
  }
  if (status === 401) return explainUnauthorized(failure)
  if (!repository?.startsWith(STAGE_PREFIX)) return undefined
  return describeAnswer(failure) ?? `${repository} is no longer open, or does not have this file.`
}

function explainUnauthorized(failure: BuildFailure): string {
  const { tool, quote = '' } = failure
  if (quote.startsWith('Token needed')) return `The build sent no token. ${adviseSending(failure)}`
  if (/^$|^Unauthorized/.test(quote)) {
    return `The build sent no token, or a token that is not valid. ${adviseSending(failure)}`
  }
  const renewing = `Create a new token${tool ? `, and put it into ${TOKEN_FILES[tool]}` : ''}.`
  const meaning = meaningOf(quote, [
    [/^Token expired|was reset/, renewing],
    [/get a token[^.]*$/, 'The password that it sent is not a token.'],
    [
      /^Wrong credentials - run/,
      `Its token was revoked, also by a password reset or the user's removal. ${renewing}`,
    ],
    [
      /^Wrong credentials(?:$|\. The token is not| - no)/,
      `Its token was revoked, was copied wrongly or is for another server. ${renewing}`,
    ],
  ])
  return `The server refused the build's credentials: “${quote}”. ${meaning ?? ''}`.trim()
}

/** Says how a tool comes to send its token. */
function adviseSending({ tool, serverId, host, isOtherOrigin }: BuildFailure): string {
  if (tool === 'Gradle') {
    return 'Give it as the password of PasswordCredentials in each declaration of the repository, also in buildscript and pluginManagement.'
  }
  if (tool === 'sbt') return 'The realm and host in the credentials file must match.'
  if (tool === undefined && serverId === undefined) return "Check the build's settings."
  if (isOtherOrigin) {
    return `Maven has credentials for the id ${serverId}, but for another address than ${host}. Use the same address in the POM as in settings.xml.`
  }
  if (serverId === 'remote-repository')
    return 'Add -DrepositoryId, with the id of the server in settings.xml.'
  return `The settings.xml that Maven reads needs a server with ${serverId ? `the id ${serverId}` : "the repository's id"}, a username, and the token as the password.`
}

/** Explains a text that has no failed request for an artifact, in the tool's own words. */
export function explainWithoutArtifact({ other, error, excerpt, hasSucceeded }: BuildLog) {
  if (other) return explainFromLog(other) ?? describeAnswer(other)
  if (hasSucceeded) return 'The build in this log succeeded.'
  if (error === undefined) return undefined
  const meaning = meaningOf(excerpt.join('\n'), BUILD_ERRORS)
  const words = `The build stopped at this error: “${error}”`
  return meaning ? `${meaning} ${words}` : `${words} The log names no failed download or deploy.`
}

/** Explains a 403 from a repository that the user cannot see. The server hides whether it exists. */
export function describeUnknownRepository(name: string): string {
  return `${name} does not exist, or you may not use it. Check the URL: builds usually download from /repository/public. If it is right, ask an administrator for a grant.`
}
