import { useEffect, useState } from 'preact/hooks'
import { useLocation } from 'wouter-preact'
import type { signInMethod, signInWithPassword } from '../../api-types/users.ts'
import { clearTextWarning } from '../../safeguards/credentials.ts'
import { problemOf } from '../api/api-error.ts'
import { type Answer, call } from '../api/client.ts'
import { loadSession } from '../api/session.ts'
import { hasSessionExpired, storeToken } from '../api/stored-token.ts'
import { useAction } from '../api/use-action.ts'
import { useLoad } from '../api/use-load.ts'
import { Button } from '../components/button.tsx'
import { Loaded, Notice, ProblemNotice, Spinner } from '../components/feedback.tsx'
import { Field, Form, type FormValues } from '../components/form.tsx'
import { Card, Page } from '../components/page.tsx'
import { announceWarnings, WarningList } from '../components/warning-list.tsx'
import { CONSOLE_PATH, NODE_URL } from '../location.ts'
import { finishWithProvider, isBackFromProvider, leaveForProvider } from './openid.ts'

const WAYS = { provider: 'single sign-on', password: 'a password', token: 'a token' }

type Way = keyof typeof WAYS

/** The usual one first. */
function waysOf({ method, hasLocalUsers }: Answer<typeof signInMethod>): readonly Way[] {
  const provider: Way[] = method === 'oidc' ? ['provider'] : []
  const password: Way[] = method === 'ldap' || hasLocalUsers ? ['password'] : []
  return [...provider, ...password, 'token']
}

/** Shown at `/sign-in`, and in place of any page that needs a sign-in. */
export function SignIn() {
  const [path, navigate] = useLocation()
  const [chosen, setChosen] = useState<Way>()
  const offered = useLoad(() => call<typeof signInMethod>('GET', '/sign-in', { token: null }), [])
  const returnTo: string =
    path === '/sign-in'
      ? (history.state?.from ?? `${CONSOLE_PATH}/`)
      : location.pathname + location.search

  const enter = (token: string, target = returnTo) => {
    navigate(`~${target}`, { replace: true })
    storeToken(token)
  }
  const returning = useAction(async () => {
    const finished = await finishWithProvider()
    enter(finished.token, finished.returnTo)
  })
  useEffect(() => {
    if (isBackFromProvider()) void returning.run()
  }, [])
  if (returning.isBusy) return <Spinner />

  return (
    <div class="sign-in">
      <Page title="Sign in">
        <Loaded from={offered}>
          {(offer) => {
            const ways = waysOf(offer)
            const way = chosen ?? ways[0]
            return (
              <Card>
                {hasSessionExpired() && <Notice>Your session has expired or was revoked.</Notice>}
                <ProblemNotice problem={returning.problem} />
                {way === 'token' && <TokenForm onToken={enter} />}
                {way === 'password' && <PasswordForm onToken={enter} />}
                {way === 'provider' && (
                  <Form
                    submit="Sign in with single sign-on"
                    onSubmit={() => leaveForProvider(returnTo)}
                  />
                )}
                {ways
                  .filter((other) => other !== way)
                  .map((other) => (
                    <Button key={other} kind="quiet" onClick={() => setChosen(other)}>
                      Use {WAYS[other]} instead
                    </Button>
                  ))}
              </Card>
            )
          }}
        </Loaded>
      </Page>
    </div>
  )
}

const UNKNOWN_TOKEN = 'This token is not valid. It may be incomplete or revoked.'

type FormProps = { readonly onToken: (token: string) => void }

function TokenForm({ onToken }: FormProps) {
  const submit = async (values: FormValues) => {
    const token = values.text('token')
    // Other characters cannot be sent in a header.
    if (!/^[\x21-\x7e]+$/.test(token)) throw new Error(UNKNOWN_TOKEN)
    await loadSession(token).catch((cause: unknown) => {
      // The node's own words explain how to send a token, which is not what went wrong here.
      const { status, kind } = problemOf(cause)
      throw status === 401 && kind === undefined ? new Error(UNKNOWN_TOKEN) : cause
    })
    onToken(token)
  }
  return (
    <>
      <Form submit="Sign in" onSubmit={submit}>
        <Field
          label="Token"
          name="token"
          type="password"
          autocomplete="current-password"
          required
        />
      </Form>
      <p class="faint small">
        An administrator creates tokens under Access. The admin token was printed when the server
        first started, or is in <code>/etc/aether/admin.token</code> if you installed the package.{' '}
        <code>aether start --new-admin-token</code> replaces it.
      </p>
    </>
  )
}

function PasswordForm({ onToken }: FormProps) {
  const submit = async (values: FormValues) => {
    const body = { username: values.text('username'), password: values.exact('password') }
    const options = { body, token: null }
    const { token, warning } = await call<typeof signInWithPassword>(
      'POST',
      '/sign-in/password',
      options,
    )
    onToken(token)
    announceWarnings([warning])
  }
  return (
    <Form submit="Sign in" onSubmit={submit}>
      <WarningList warnings={[clearTextWarning(NODE_URL)]} />
      <Field label="User name" name="username" autocomplete="username" required />
      <Field
        label="Password"
        hint="Forgot your password? Ask an administrator to reset it."
        name="password"
        type="password"
        autocomplete="current-password"
        required
      />
    </Form>
  )
}
