/* The page's style and script, as C strings. */
    .section .rodata
    .global page_style, page_script
page_style:
    .incbin "common/web/colours.css"
    .incbin "lab/html/page/page.css"
    .byte 0
page_script:
    .incbin "lab/html/page/run.js"
    .incbin "common/web/elements.js"
    .incbin "lab/html/page/parts.js"
    .incbin "lab/html/page/sheet.js"
    .incbin "lab/html/page/draw.js"
    .incbin "lab/html/page/view.js"
    .incbin "lab/html/page/path.js"
    .incbin "lab/html/page/controls.js"
    .incbin "lab/html/page/panel.js"
    .incbin "lab/html/page/legend.js"
    .incbin "lab/html/page/tables.js"
    .incbin "lab/html/page/plots.js"
    .incbin "lab/html/page/matrix.js"
    .incbin "lab/html/page/search.js"
    .incbin "lab/html/page/page.js"
    .byte 0
    .section .note.GNU-stack, "", %progbits
