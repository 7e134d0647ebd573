/* The style sheet of a diagram. It is C, because the engine is also built where no file can be embedded.
 * A page with a theme (common/web/colours.css) sets the variables; any other page gets a white diagram. */
#include "lab/base/diagram/diagram.h"

static const char *const rules[] = {
    "{container-type:inline-size;display:flex;flex-direction:column}",
    "{--leading:1.5;line-height:var(--leading)}",

    /* colours */
    "{--ink:var(--text,#1a1f27);--paper:var(--page,#fff)}",
    "{--grey:var(--muted,#5c6675);--red:var(--bad,#c4320a)}",
    "{color:var(--ink);background:var(--paper);print-color-adjust:exact;-webkit-print-color-adjust:exact}",
    ".kind0{color:var(--ink);--head:url(#head-kind0)}",
    ".kind1{color:var(--accent,#0b62a8);--head:url(#head-kind1)}",
    ".kind2{color:var(--good,#007a5a);--head:url(#head-kind2)}",
    ".kind3{color:var(--repeated,#a1408a);--head:url(#head-kind3)}",
    ".kind4{color:var(--second,#a85400);--head:url(#head-kind4)}",
    ".kind5{color:var(--doubt,#5b4bc4);--head:url(#head-kind5)}",
    ".kind6{color:var(--deliver,#45606e);--head:url(#head-kind6)}",
    ".receded{color:var(--grey);--head:url(#head-receded)}",
    ".fault{color:var(--red)}",
    ".partition{color:var(--doubt,#8a6100)}",

    /* The grid. The labels get the width that they need, and the lanes get the rest. */
    ".picture{position:relative;display:grid;padding-bottom:.8em;--names:1.6em}",
    ".picture{grid-template:var(--names)/auto minmax(min-content,1fr) minmax(25%,max-content)}",
    ":is(.event,.names){grid-column:1/-1;display:grid;grid-template-columns:subgrid}",
    ".event{min-height:.5em}",
    ".event:hover{background:#8882}",
    ".cited.cited{background:var(--odd,#fde9e0);box-shadow:inset .25em 0 var(--red)}",
    ".number{padding:0 .3em 0 .5em;text-align:right;white-space:nowrap}",

    /* The names stay at the top of the screen. */
    ".names{position:sticky;top:0;z-index:1;align-self:start}",
    ".names{height:var(--names);background:var(--paper);box-shadow:0 1px #8886}",
    ".names::before{content:'';grid-area:1/2;min-width:30cqw}",
    ".names div{grid-area:1/2;min-width:max-content;display:grid;grid-auto-flow:column}",
    ".names div{grid-auto-columns:1fr;place-items:center}",
    ".names b{padding:0 .3em;white-space:nowrap;writing-mode:var(--writing)}",
    ".crowded .names b{font-size:.85em}",
    ".packed{--names:calc(var(--longest)*.62em + .6em);--writing:vertical-rl}",

    /* labels */
    ".label{grid-column:3;padding:0 .3em;overflow-wrap:anywhere}",
    ".label b{font-weight:600}",
    ".label em,.sequence .remark .label b{font-style:italic;font-weight:400}",
    ".label i{display:inline-block;box-sizing:border-box;min-width:1.3em;padding:0 .25em;margin-right:-1px}",
    ".label i{font-style:normal;line-height:1.1;text-align:center;border:1px solid}",
    ".label .gap{border-style:dotted}",
    ":is(.output,.cells){display:inline-block}",
    "summary{display:block;cursor:pointer}",
    "summary::-webkit-details-marker{display:none}",
    ":where(summary,.opens)::after{content:'\\a0\\25be';color:var(--grey)}",
    "details p{contain:inline-size;margin:.1em 0 .3em;padding:.1em .4em;font-size:.9em;background:#8882}",
    ":where(sup,.notes){display:none}",

    /* Lines. A shape starts and ends in the middle of a row's first line of text. */
    "svg{overflow:visible;stroke-width:.11em;stroke-linecap:round;stroke-linejoin:round;pointer-events:none}",
    ".picture>svg{position:absolute;grid-column:2/3;top:calc(var(--leading)*.5em)}",
    ".picture>svg{left:0;width:100%;height:100%}",
    ":is(line,path){stroke:currentColor;fill:none}",
    ".markers{display:block;flex:none;width:1px;height:1px}",
    "marker{overflow:visible;stroke-width:1px;stroke-dasharray:none}",
    "#sign-cross{stroke-width:1.6px}",
    "#sign-dot{stroke-width:5px}",
    ".life{color:var(--message,#8a93a1)}",
    ".down{stroke-dasharray:.05em .4em}",
    ".band{stroke-width:1.2em;stroke-linecap:butt;opacity:.25}",
    ":is(.arrives,.travels) line:last-child{marker-end:var(--head)}",
    ".travels{stroke-dasharray:.3em .35em}",
    ".again{stroke-dasharray:.9em .25em .1em .25em;stroke-width:.16em}",
    "svg.receded{opacity:.35;stroke-width:.08em}",
    ".lost line:last-child{marker-end:url(#sign-cross)}",
    ".leader{color:var(--faint,#c3c9d2);stroke-dasharray:0 .25em}",
    ".divider{color:var(--grey);stroke-width:1px}",
    ".dot line{marker-start:url(#sign-dot)}",
    ".cross line{marker-start:url(#sign-cross)}",

    /* the legend */
    ".signs{order:-1;display:flex;flex-wrap:wrap;gap:0 1.2em;margin:0}",
    ".signs{padding:.3em .5em;list-style:none;font-size:.8em;color:var(--grey);background:var(--paper)}",
    ".signs :is(svg,.cited){display:inline-block;width:2em;height:1em}",
    ".signs :is(svg,.cited){margin-right:.2em;vertical-align:middle}",
};

static const char *const tablet_rules[] = {
    ".crowded{--names:calc(var(--longest)*.62em + .6em);--writing:vertical-rl}",
};
static const char *const phone_rules[] = {".picture{font-size:.85em}", ".names b{padding:0 .15em}"};

/* Paper has the whole texts below the picture. A browser misplaces the lines of a grid that it breaks into
 * pages. So the picture is one inline box, and a long one gets a smaller font to fit on a page. */
static const char *const paper_rules[] = {
    "{display:block;--leading:1.3}",
    ".picture{display:inline-grid;width:100%;font-size:clamp(7px,560px/var(--rows),1em)}",
    ".names{position:relative}",
    "sup{display:inline;vertical-align:baseline;font-size:.85em;color:var(--grey)}",
    "sup::before{content:'\\a0['}",
    "sup::after{content:']'}",
    "summary::after{content:none}",
    "details p{display:none}",
    ".signs li:has(.opens){display:none}",
    ".notes{display:block;margin:.5em 0 0;padding-left:2.5em;font-size:.8em;overflow-wrap:anywhere}",
    ".notes p{margin:0}",
};

static void add_rules(struct buffer *out, const char *condition, const char *const *list, size_t count)
{
    buffer_add_format(out, "%s{\n", condition);
    for (size_t i = 0; i < count; i++) {
        buffer_add_format(out, ".sequence %s\n", list[i]);
    }
    buffer_add_string(out, "}\n");
}

void diagram_add_style(struct buffer *out)
{
    add_rules(out, "@media all", rules, COUNT_OF(rules));
    add_rules(out, "@container (max-width:52em)", tablet_rules, COUNT_OF(tablet_rules));
    add_rules(out, "@container (max-width:42em)", phone_rules, COUNT_OF(phone_rules));
    add_rules(out, "@media print", paper_rules, COUNT_OF(paper_rules));
}
