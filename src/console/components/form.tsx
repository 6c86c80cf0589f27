import { type ComponentChildren, createContext, type InputHTMLAttributes } from 'preact'
import { useContext, useEffect, useId, useRef, useState } from 'preact/hooks'
import { ApiError, problemOf } from '../api/api-error.ts'
import { useAction } from '../api/use-action.ts'
import { Button } from './button.tsx'
import { ProblemNotice } from './feedback.tsx'
import { FieldError, type FormField, type PlacedErrors, placeErrors } from './field-errors.ts'

/** What was entered, by the names of the fields. */
export type FormValues = {
  /** Trimmed. */
  text(name: string): string
  /** Untrimmed, for passwords and files. */
  exact(name: string): string
  /** Trimmed; undefined when empty. */
  optional(name: string): string | undefined
  /** Split at commas and spaces; undefined when empty. */
  list(name: string): string[] | undefined
  isChecked(name: string): boolean
  /** The values of the checked boxes that share this name. */
  all(name: string): string[]
}

/** A check that has found nothing gives undefined. */
export type Warnings = readonly (string | undefined)[]

export type FormProps = {
  /** The text of the button. */
  readonly submit: string
  readonly isDangerous?: boolean | undefined
  /** What it throws is shown in the form, at the field that it is about. */
  readonly onSubmit: (values: FormValues) => unknown
  /** Runs first. If it returns warnings, the form is submitted only after a confirmation. */
  readonly review?: ((values: FormValues) => Promise<Warnings>) | undefined
  readonly isDisabled?: boolean
  readonly onCancel?: () => void
  readonly children?: ComponentChildren
}

const NO_ERRORS: PlacedErrors['byField'] = new Map()

const FieldErrors = createContext(NO_ERRORS)

export function Form(props: FormProps) {
  const { submit, isDangerous, isDisabled, review, onSubmit, onCancel, children } = props
  const form = useRef<HTMLFormElement>(null)
  const [warnings, setWarnings] = useState<readonly string[]>([])
  const [errors, setErrors] = useState(NO_ERRORS)
  const reviewAndSubmit = async (values: FormValues) => {
    const found = (await review?.(values))?.filter((warning) => warning !== undefined) ?? []
    const isConfirmed = values.isChecked('is-confirmed') && found.join() === warnings.join()
    setWarnings(found)
    if (found.length === 0 || isConfirmed) await onSubmit(values)
  }
  /** Throws what belongs to no field. */
  const showAtFields = (cause: unknown) => {
    if (cause instanceof FieldError) return setErrors(new Map([[cause.field, cause.message]]))
    const problem = problemOf(cause)
    if (problem.status !== 400 || problem.faults !== undefined) throw cause
    const { byField, rest } = placeErrors(problem.issues ?? problem.detail, fieldsOf(form.current))
    setErrors(byField)
    if (rest !== '') throw new ApiError({ ...problem, title: '', detail: rest })
  }
  const { run, isBusy, problem } = useAction((values: FormValues) => {
    setErrors(NO_ERRORS)
    return reviewAndSubmit(values).catch(showAtFields)
  })
  useEffect(() => focusInvalidField(form.current), [errors])
  return (
    <form
      ref={form}
      class="form"
      onSubmit={(event) => {
        event.preventDefault()
        event.stopPropagation()
        void run(valuesOf(new FormData(event.currentTarget)))
      }}
    >
      <FieldErrors.Provider value={errors}>{children}</FieldErrors.Provider>
      {warnings.length > 0 && <Confirmation key={warnings.join()} warnings={warnings} />}
      <ProblemNotice problem={problem} />
      <div class="form-actions">
        {onCancel && <Button onClick={onCancel}>Cancel</Button>}
        <Button
          type="submit"
          kind={isDangerous ? 'danger' : 'primary'}
          isBusy={isBusy}
          disabled={isDisabled}
        >
          {submit}
        </Button>
      </div>
    </form>
  )
}

function fieldsOf(form: HTMLFormElement | null): FormField[] {
  const controls = form?.querySelectorAll<HTMLInputElement>('[aria-invalid]') ?? []
  return [...controls].map(({ name, labels, value }) => ({
    name,
    label: labels?.[0]?.textContent ?? name,
    value: value.trim(),
  }))
}

function focusInvalidField(form: HTMLFormElement | null): void {
  const invalid = [...(form?.querySelectorAll<HTMLElement>('[aria-invalid="true"]') ?? [])]
  for (const control of invalid) control.closest('details')?.setAttribute('open', '')
  invalid[0]?.focus()
  // The buttons of a dialog cover its lower edge.
  invalid[0]?.scrollIntoView({ block: 'center' })
}

function Confirmation({ warnings }: { readonly warnings: readonly string[] }) {
  const element = useRef<HTMLDivElement>(null)
  useEffect(() => element.current?.scrollIntoView({ block: 'center' }), [])
  return (
    <div ref={element} class="notice warning stack tight" role="alert">
      {warnings.map((text) => (
        <p key={text} class="breakable">
          <strong>Warning:</strong> {text}
        </p>
      ))}
      <Checkbox name="is-confirmed" label="Continue anyway" />
    </div>
  )
}

function valuesOf(data: FormData): FormValues {
  const exact = (name: string) => `${data.get(name) ?? ''}`
  return {
    exact,
    text: (name) => exact(name).trim(),
    optional: (name) => exact(name).trim() || undefined,
    list: (name) => exact(name).match(/[^\s,]+/g) ?? undefined,
    isChecked: (name) => data.has(name),
    all: (name) => data.getAll(name).map(String),
  }
}

type Labelled = { readonly label: string; readonly name: string; readonly hint?: ComponentChildren }

type ControlProps = {
  readonly id: string
  readonly 'aria-describedby': string | undefined
  readonly 'aria-invalid': boolean
}

function Labelled(
  props: Labelled & { readonly children: (ids: ControlProps) => ComponentChildren },
) {
  const id = useId()
  const error = useContext(FieldErrors).get(props.name)
  const errorId = error === undefined ? undefined : `${id}-error`
  const hintId = props.hint === undefined ? undefined : `${id}-hint`
  const describedBy = [errorId, hintId].join(' ').trim() || undefined
  return (
    <div class="field">
      <label for={id}>{props.label}</label>
      {props.children({ id, 'aria-describedby': describedBy, 'aria-invalid': error !== undefined })}
      {errorId && (
        <div role="alert">
          <small id={errorId} class="field-error">
            {error}
          </small>
        </div>
      )}
      {hintId && <small id={hintId}>{props.hint}</small>}
    </div>
  )
}

/** A line of text, with all attributes of `<input>`. */
export function Field({ label, hint, ...input }: Labelled & InputHTMLAttributes<HTMLInputElement>) {
  return (
    <Labelled label={label} name={input.name} hint={hint}>
      {(ids) => (
        <input autocomplete="off" autocapitalize="off" spellcheck={false} {...ids} {...input} />
      )}
    </Labelled>
  )
}

type SelectProps = Labelled & {
  readonly options: readonly (string | { readonly value: string; readonly label: string })[]
  /** Without `onChange`, only the first choice. */
  readonly value?: string | undefined
  readonly onChange?: (value: string) => void
  readonly required?: boolean
}

export function Select({ label, hint, name, options, value, onChange, required }: SelectProps) {
  const choices = options.map((it) => (typeof it === 'string' ? { value: it, label: it } : it))
  return (
    <Labelled label={label} name={name} hint={hint}>
      {(ids) => (
        <select
          {...ids}
          name={name}
          required={required}
          onChange={(event) => onChange?.(event.currentTarget.value)}
        >
          {choices.map((choice) => (
            <option key={choice.value} value={choice.value} selected={choice.value === value}>
              {choice.label}
            </option>
          ))}
        </select>
      )}
    </Labelled>
  )
}

type TextAreaProps = Labelled & {
  readonly defaultValue?: string | undefined
  readonly placeholder?: string
  readonly rows?: number
  readonly required?: boolean
}

export function TextArea({ label, hint, rows = 8, ...area }: TextAreaProps) {
  return (
    <Labelled label={label} name={area.name} hint={hint}>
      {(ids) => <textarea spellcheck={false} rows={rows} {...ids} {...area} />}
    </Labelled>
  )
}

export function Checkbox({
  label,
  ...input
}: Omit<Labelled, 'hint'> & InputHTMLAttributes<HTMLInputElement>) {
  return (
    <label class="checkbox">
      <input type="checkbox" {...input} />
      {label}
    </label>
  )
}
