import type { ComponentChildren } from 'preact'
import { Link } from 'wouter-preact'
import { Icon, type IconName } from './icon.tsx'

export type ButtonProps = {
  readonly kind?: 'plain' | 'primary' | 'danger' | 'quiet' | 'link' | undefined
  /** Shows a plain or quiet button in red. */
  readonly isDestructive?: boolean | undefined
  readonly icon?: IconName | undefined
  /** Accessible name, for a button whose visible text is missing or ambiguous. */
  readonly label?: string | undefined
  readonly type?: 'button' | 'submit'
  /** Marks the button as busy. Unlike a disabled button, a busy button keeps the focus. */
  readonly isBusy?: boolean
  readonly disabled?: boolean | undefined
  readonly onClick?: () => unknown
  readonly children?: ComponentChildren
}

export function Button(props: ButtonProps) {
  const { kind = 'plain', type = 'button', icon, label, isBusy, disabled, onClick } = props
  return (
    <button
      type={type}
      class={`button ${kind}${props.isDestructive ? ' destructive' : ''}`}
      aria-label={label}
      title={props.children === undefined ? label : undefined}
      aria-busy={isBusy}
      disabled={disabled}
      onClick={() => onClick?.()}
    >
      {icon && <Icon name={icon} />}
      {props.children}
    </button>
  )
}

export function PageButton({ href, text }: { readonly href: string; readonly text: string }) {
  return (
    <Link class="button" href={href}>
      {text}
    </Link>
  )
}
