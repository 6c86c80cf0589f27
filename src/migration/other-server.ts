import { err, ok, type Result } from '../base/result.ts'
import { errorMessage } from '../base/text.ts'
import type { Environment } from '../client/caller.ts'
import { badUsage, type Failure, refused } from '../client/failure.ts'
import { netrcAuthorization } from '../client/netrc.ts'
import { type BufferedResponse, RemoteServer, type RequestOptions } from './import/remote-server.ts'

export const SIGN_IN =
  'Sign in as an administrator of the source server: use --user <name>, or put the credentials in ~/.netrc.'

/** The source server of a migration. It is never modified. */
export class OtherServer {
  /** Base URL, with a trailing slash. */
  readonly url: string
  readonly remote: RemoteServer
  /** User name sent with each request, if any. */
  readonly user: string | undefined

  private constructor(url: string, authorization: string | undefined, { env }: Environment) {
    this.url = url
    this.remote = new RemoteServer(authorization, env)
    const login = Buffer.from(authorization?.replace(/^Basic /, '') ?? '', 'base64')
    this.user = login.toString().split(':')[0] || undefined
  }

  static async open(
    address: string,
    user: string | undefined,
    environment: Environment,
    promptSecret: (question: string) => Promise<string>,
  ): Promise<Result<OtherServer, Failure>> {
    const url = URL.parse(address)
    if (url === null || !/^https?:$/.test(url.protocol)) {
      const next = 'Example: https://nexus.example.com. For a directory: aether import'
      return err(badUsage('the source server needs an http or https URL', next))
    }
    if (url.username || url.password || url.search) {
      return err(
        badUsage('the URL must be a plain address, without credentials or a query', SIGN_IN),
      )
    }
    // Drop the fragment of a URL from a browser, and the repository path of a URL from a POM.
    const root = url.origin + url.pathname.replace(/(?:\/repository\/.*|\/*)$/, '/')
    if (user === undefined) {
      const authorization = await netrcAuthorization(url.hostname, environment.env)
      return ok(new OtherServer(root, authorization, environment))
    }
    const question = `Password for ${user} at ${url.host}: `
    const password = await promptSecret(question)
    if (password === '') {
      return err(
        badUsage('no password was entered', 'Type the password, or pass it on standard input.'),
      )
    }
    const login = Buffer.from(`${user}:${password}`).toString('base64')
    return ok(new OtherServer(root, `Basic ${login}`, environment))
  }

  /**
   * Sends a request and returns the response, regardless of its status. Fails on a redirect to
   * another origin. `path` is relative to `url`, and percent-encoded.
   */
  async get(path: string, options?: RequestOptions): Promise<Result<BufferedResponse, Failure>> {
    try {
      const response = await this.remote.request(this.url + path, options)
      const { origin } = new URL(response.redirectedTo ?? this.url)
      if (this.url.startsWith(`${origin}/`)) return ok(response)
      return err(refused(`${this.url} redirects to ${origin}`, 'Specify the final URL.'))
    } catch (error) {
      return err({ kind: 'no-connection', message: `${this.url}: ${errorMessage(error)}` })
    }
  }
}
