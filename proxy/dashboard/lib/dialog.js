// Modal dialogs for questions and forms.

import {action, el, notice, put} from './dom.js';

// Resolves to true if the user has confirmed the dialog. If `submit` throws, the dialog stays open and shows
// the error. Without `confirm`, the dialog only displays information.
export function openDialog({title, body, confirm = '', isDangerous = false, isBroad = false, submit = async () => {}}) {
  const failure = el('div', {hidden: true}), cancel = action(confirm ? 'Cancel' : 'Close', () => dialog.close(), {autofocus: isDangerous || !confirm});
  const accept = confirm ? el('button', {type: 'submit', class: isDangerous ? 'primary danger' : 'primary'}, confirm) : null;
  const form = el('form', {}, el('h2', {}, title), ...body, failure, el('div', {class: 'buttons'}, cancel, accept));
  const dialog = el('dialog', {'aria-label': title, class: isBroad ? 'broad' : null}, form), leave = () => dialog.close();
  let sent = Promise.resolve(false);
  const send = async () => {
    accept.disabled = true;
    try {
      await submit();
      dialog.close();
      return true;
    } catch (error) {
      put(failure, notice('badly', error.message));
      failure.hidden = accept.disabled = false;
      return false;
    }
  };
  form.addEventListener('submit', event => {
    event.preventDefault();
    if (accept && !accept.disabled) sent = send();
  });
  // Ignore the second click of a double click, which would confirm a warning that the user has not read.
  accept?.addEventListener('click', event => { if (event.detail > 1) event.preventDefault(); });
  addEventListener('hashchange', leave);
  document.body.append(dialog);
  dialog.showModal();
  dialog.querySelector('input, textarea')?.focus();
  return new Promise(resolve => dialog.addEventListener('close', () => {
    removeEventListener('hashchange', leave);
    dialog.remove();
    resolve(sent);
  }));
}

export const textInput = (attributes = {}) => el('input', {type: 'text', autocomplete: 'off', autocapitalize: 'off', spellcheck: 'false', ...attributes});
export const withLabel = (label, control) => el('label', {}, label, control);
export function selectOf(options, attributes = {}) {
  return el('select', attributes, ...options.map(([value, label]) => el('option', {value}, label)));
}
