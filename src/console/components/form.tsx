import { type ComponentChildren, createContext, type InputHTMLAttributes } from 'preact'
import { useContext, useEffect, useId, useRef, useState } from 'preact/hooks'
import { ApiError, problemOf } from '../api/api-error.ts'
import { useAction } from '../api/use-action.ts'
import { Button } from './button.tsx'
import { ProblemNotice } from './feedback.tsx'
import { FieldError, type FormField, type PlacedErrors, placeErrors } from './field-errors.ts'

/** Accessors for the submitted values, by field name. */
export type FormValues = {
  /** Returns the trimmed value. */
  text(name: string): string
  /** Returns the untrimmed value, for passwords and file contents. */
  exact(name: string): string
  /** Returns the trimmed value, or undefined if it is empty. */
  optional(name: string): string | undefined
  /** Returns the value split at commas and whitespace, or undefined if it is empty. */
  list(name: string): string[] | undefined
  isChecked(name: string): boolean
  /** Returns the values of all checked checkboxes with this name. */
  all(name: string): string[]
}

/** One entry per check: its warning, or undefined if the check passed. */
export type Warnings = readonly (string | undefined)[]

export type FormProps = {
  /** Text of the submit button. */
  readonly submit: string
  readonly isDangerous?: boolean | undefined
  /** Submit handler. An error that it throws is shown in the form, at its field if possible. */
  readonly onSubmit: (values: FormValues) => unknown
  /** Check that runs before `onSubmit`. If it returns warnings, the user must confirm them. */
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
    const results = await review?.(values)
    const newWarnings = results?.filter((warning) => warning !== undefined) ?? []
    // A confirmation counts only if the warnings have not changed since they were shown.
    const isConfirmed = values.isChecked('is-confirmed') && newWarnings.join() === warnings.join()
    setWarnings(newWarnings)
    if (newWarnings.length === 0 || isConfirmed) await onSubmit(values)
  }
  /** Shows an error at the fields that it concerns, and rethrows any part that matches no field. */
  const showFieldErrors = (cause: unknown) => {
    if (cause instanceof FieldError) return setErrors(new Map([[cause.field, cause.message]]))
    const problem = problemOf(cause)
    if (problem.status !== 400 || problem.faults !== undefined) throw cause
    const { byField, rest } = placeErrors(problem, readFields(form.current))
    setErrors(byField)
    if (rest !== '') throw new ApiError({ ...problem, title: '', detail: rest })
  }
  const { run, isBusy, problem } = useAction((values: FormValues) => {
    setErrors(NO_ERRORS)
    return reviewAndSubmit(values).catch(showFieldErrors)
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

/** Reads the controls that can show an error. `Labelled` gives each an `aria-invalid` attribute. */
function readFields(form: HTMLFormElement | null): FormField[] {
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
  // Center the field, since a dialog's buttons cover the bottom of the dialog.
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
  props: Labelled & { readonly children: (controlProps: ControlProps) => ComponentChildren },
) {
  const id = useId()
  const error = useContext(FieldErrors).get(props.name)
  const errorId = error === undefined ? undefined : `${id}-error`
  const hintId = props.hint === undefined ? undefined : `${id}-hint`
  const describedBy = [errorId, hintId].filter(Boolean).join(' ') || undefined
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

/** Renders a labelled single-line input. Accepts all attributes of `<input>`. */
export function Field({ label, hint, ...input }: Labelled & InputHTMLAttributes<HTMLInputElement>) {
  return (
    <Labelled label={label} name={input.name} hint={hint}>
      {(controlProps) => (
        <input
          autocomplete="off"
          autocapitalize="off"
          spellcheck={false}
          {...controlProps}
          {...input}
        />
      )}
    </Labelled>
  )
}

type SelectProps = Labelled & {
  readonly options: readonly (string | { readonly value: string; readonly label: string })[]
  /** The selected value. Without `onChange`, it is only the initial selection. */
  readonly value?: string | undefined
  readonly onChange?: (value: string) => void
  readonly required?: boolean
}

export function Select({ label, hint, name, options, value, onChange, required }: SelectProps) {
  const choices = options.map((option) =>
    typeof option === 'string' ? { value: option, label: option } : option,
  )
  return (
    <Labelled label={label} name={name} hint={hint}>
      {(controlProps) => (
        <select
          {...controlProps}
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
      {(controlProps) => <textarea spellcheck={false} rows={rows} {...controlProps} {...area} />}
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
