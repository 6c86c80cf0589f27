import { Link } from 'wouter-preact'
import { useSession } from '../api/session.ts'
import { href } from '../location.ts'

type Props = { readonly target: string; readonly look?: 'small' | 'button' }

/** Links an administrator to the form that blocks `target`. */
export function BlockLink({ target, look = 'small' }: Props) {
  if (!useSession().may('administer')) return null
  return (
    <Link class={look} href={href`/blocks?add=${target}`}>
      Block
    </Link>
  )
}
