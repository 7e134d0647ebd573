/* The page's style and script, as C strings. */
    .section .rodata
    .global page_style, page_script
page_style:
    .incbin "common/web/colours.css"
    .incbin "lab/judge/html/page/page.css"
    .byte 0
page_script:
    .incbin "lab/judge/html/page/run.js"
    .incbin "common/web/elements.js"
    .incbin "lab/judge/html/page/parts.js"
    .incbin "lab/judge/html/page/sheet.js"
    .incbin "lab/judge/html/page/draw.js"
    .incbin "lab/judge/html/page/view.js"
    .incbin "lab/judge/html/page/path.js"
    .incbin "lab/judge/html/page/controls.js"
    .incbin "lab/judge/html/page/panel.js"
    .incbin "lab/judge/html/page/legend.js"
    .incbin "lab/judge/html/page/tables.js"
    .incbin "lab/judge/html/page/plots.js"
    .incbin "lab/judge/html/page/matrix.js"
    .incbin "lab/judge/html/page/search.js"
    .incbin "lab/judge/html/page/page.js"
    .byte 0
    .section .note.GNU-stack, "", %progbits
