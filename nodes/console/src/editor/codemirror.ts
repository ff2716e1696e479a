// CodeMirror, in a file of its own that is loaded on first use. It must not import the rest of the console.
// The editor lives in a shadow root, because only there can it add its styles under the Content-Security-Policy.
import { defaultKeymap, history, historyKeymap } from "@codemirror/commands";
import { json, jsonLanguage } from "@codemirror/lang-json";
import {
  HighlightStyle,
  bracketMatching,
  foldGutter,
  foldKeymap,
  indentOnInput,
  syntaxHighlighting,
} from "@codemirror/language";
import { setDiagnostics } from "@codemirror/lint";
import { EditorView, keymap, lineNumbers } from "@codemirror/view";
import { tags } from "@lezer/highlight";

export interface Mark {
  pointer: string;
  detail: string;
  severity: "error" | "warning";
}

const COLOURS = HighlightStyle.define([
  { tag: tags.propertyName, color: "var(--info)" },
  { tag: tags.string, color: "var(--good)" },
  { tag: [tags.number, tags.bool, tags.null], color: "var(--violet)" },
]);

const THEME = EditorView.theme({
  "&": { height: "100%" },
  "&.cm-focused": { outline: "2px solid var(--accent)", outlineOffset: "-2px" },
  ".cm-scroller": { font: '0.78rem/1.5 ui-monospace, "Liberation Mono", monospace' },
  ".cm-content": { caretColor: "var(--text)" },
  ".cm-gutters": { background: "var(--sunken)", color: "var(--muted)", border: "0" },
  ".cm-tooltip": { maxWidth: "420px", background: "var(--surface)", border: "1px solid var(--outline)" },
  // The default underline is an image, which the Content-Security-Policy forbids.
  ".cm-lintRange-warning": { background: "#f5a80026", textDecoration: "underline wavy var(--warn)" },
  ".cm-lintRange-error": { background: "#f03e3e1f", textDecoration: "underline wavy var(--bad)" },
});

/** The value at a pointer, or the nearest one above it. The node does not escape slashes in names. */
function rangeOf(text: string, pointer: string) {
  const tree = jsonLanguage.parser.parse(text);
  let broken: { from: number; to: number } | undefined;
  tree.iterate({
    enter: ({ type, from }) => void (type.isError && (broken ??= { from: Math.max(from - 1, 0), to: from })),
  });
  let node = tree.topNode.firstChild;
  if (broken || !node) return broken ?? { from: 0, to: 0 };
  let name = node;
  for (let rest = pointer; rest;) {
    const children: [string, typeof name, typeof name][] =
      node.name === "Array"
        ? items(node).map((item, at) => [`/${at}`, item, item])
        : node
            .getChildren("Property")
            .map(({ firstChild, lastChild }) => [
              `/${text.slice(firstChild!.from + 1, firstChild!.to - 1)}`,
              firstChild!,
              lastChild!,
            ]);
    const found = children.find(([step]) => rest === step || rest.startsWith(`${step}/`));
    if (!found) break;
    rest = rest.slice(found[0].length);
    [, name, node] = found;
  }
  // A whole object would underline many lines.
  if (!["Object", "Array"].includes(node.name)) return { from: node.from, to: node.to };
  return { from: name.from, to: name === node ? node.from + 1 : name.to };
}

type Syntax = ReturnType<typeof jsonLanguage.parser.parse>["topNode"];

function items(array: Syntax) {
  const all = [];
  for (let item = array.firstChild; item; item = item.nextSibling) if (/^\w/.test(item.name)) all.push(item);
  return all;
}

export function createEditor(host: HTMLElement, label: string, text: string, onChange: (text: string) => void) {
  const root = host.attachShadow({ mode: "open" });
  const view = new EditorView({
    root,
    parent: root,
    doc: text,
    extensions: [
      lineNumbers(),
      EditorView.lineWrapping,
      foldGutter(),
      history(),
      indentOnInput(),
      bracketMatching(),
      json(),
      syntaxHighlighting(COLOURS),
      keymap.of([...defaultKeymap, ...historyKeymap, ...foldKeymap]),
      THEME,
      EditorView.contentAttributes.of({ "aria-label": label, tabindex: "0" }),
      EditorView.updateListener.of(({ docChanged, state }) => docChanged && onChange(state.doc.toString())),
    ],
  });
  const current = () => view.state.doc.toString();
  return {
    setText(next: string) {
      if (next !== current()) view.dispatch({ changes: { from: 0, to: view.state.doc.length, insert: next } });
    },
    setMarks(marks: Mark[]) {
      const shown = marks.map(({ pointer, detail, severity }) => ({
        ...rangeOf(current(), pointer),
        severity,
        message: detail,
      }));
      view.dispatch(setDiagnostics(view.state, shown));
    },
    reveal(pointer: string) {
      const { from, to } = rangeOf(current(), pointer);
      view.dispatch({
        selection: { anchor: from, head: to },
        effects: EditorView.scrollIntoView(from, { y: "center" }),
      });
      view.focus();
    },
    destroy: () => view.destroy(),
  };
}

export type Editor = ReturnType<typeof createEditor>;
