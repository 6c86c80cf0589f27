import { useEffect, useState } from 'preact/hooks'
import { useLocation } from 'wouter-preact'
import type { signInWithLink } from '../../api-types/tokens.ts'
import type { signInMethod, signInWithPassword } from '../../api-types/users.ts'
import { SIGN_IN_LINK_PAGE } from '../../base/sign-in-link.ts'
import { clearTextWarning } from '../../safeguards/credentials.ts'
import { problemOf } from '../api/api-error.ts'
import { type ApiResponse, call } from '../api/client.ts'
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
import { finishWithProvider, isBackFromProvider, redirectToProvider } from './openid.ts'

const OPTION_LABELS = { provider: 'single sign-on', password: 'a password', token: 'a token' }

type SignInOption = keyof typeof OPTION_LABELS

/** Returns the available sign-in options, with the default first. */
function signInOptions({
  method,
  hasLocalUsers,
}: ApiResponse<typeof signInMethod>): readonly SignInOption[] {
  const provider: SignInOption[] = method === 'oidc' ? ['provider'] : []
  const password: SignInOption[] = method === 'ldap' || hasLocalUsers ? ['password'] : []
  return [...provider, ...password, 'token']
}

/** Renders the sign-in form, at `/sign-in` and in place of any page that requires signing in. */
export function SignIn() {
  const [path, navigate] = useLocation()
  const [chosen, setChosen] = useState<SignInOption>()
  const methodInfo = useLoad(
    () => call<typeof signInMethod>('GET', '/sign-in', { token: null }),
    [],
  )
  const previousPage: string = history.state?.from ?? `${CONSOLE_PATH}/`
  const returnTo =
    path === '/sign-in' ? previousPage : location.pathname + location.search + location.hash

  const completeSignIn = (token: string, target = returnTo) => {
    navigate(`~${target}`, { replace: true })
    storeToken(token)
  }
  const finishWithLink = async () => {
    const body = { code: location.hash.slice(1) }
    navigate('/sign-in', { replace: true })
    const options = { body, token: null }
    const { token } = await call<typeof signInWithLink>('POST', '/sign-in/link', options)
    return { token, returnTo: previousPage }
  }
  const isLink = path === SIGN_IN_LINK_PAGE
  const fromUrl = useAction(async () => {
    const finished = await (isLink ? finishWithLink() : finishWithProvider())
    completeSignIn(finished.token, finished.returnTo)
  })
  useEffect(() => {
    if (isLink || isBackFromProvider()) void fromUrl.run()
  }, [])
  if (fromUrl.isBusy) return <Spinner />

  return (
    <div class="sign-in">
      <Page title="Sign in">
        <Loaded from={methodInfo}>
          {(info) => {
            const available = signInOptions(info)
            const selected = chosen ?? available[0]
            return (
              <Card>
                {hasSessionExpired() && <Notice>Your session has expired or was revoked.</Notice>}
                <ProblemNotice problem={fromUrl.problem} />
                {selected === 'token' && <TokenForm onToken={completeSignIn} />}
                {selected === 'password' && <PasswordForm onToken={completeSignIn} />}
                {selected === 'provider' && (
                  <Form
                    submit="Sign in with single sign-on"
                    onSubmit={() => redirectToProvider(returnTo)}
                  />
                )}
                {available
                  .filter((other) => other !== selected)
                  .map((other) => (
                    <Button key={other} kind="quiet" onClick={() => setChosen(other)}>
                      Use {OPTION_LABELS[other]} instead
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
    // Only printable ASCII can be sent as a token in a header.
    if (!/^[\x21-\x7e]+$/.test(token)) throw new Error(UNKNOWN_TOKEN)
    await loadSession(token).catch((cause: unknown) => {
      // Replace the server's generic 401 message. It explains how to send a token, which is not the
      // problem here.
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
        An administrator creates tokens under Access. On the server's machine,{' '}
        <code>aether console</code> prints a link that signs you in as an administrator. With the
        Linux package, run it with <code>sudo</code>.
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
