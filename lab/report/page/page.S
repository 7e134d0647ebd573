/* The page's style and script, as C strings. */
    .section .rodata
    .global page_style, page_script
page_style:
    .incbin "common/web/colours.css"
    .incbin "lab/report/page/page.css"
    .byte 0
page_script:
    .incbin "lab/report/page/run.js"
    .incbin "common/web/elements.js"
    .incbin "lab/report/page/parts.js"
    .incbin "lab/report/page/sheet.js"
    .incbin "lab/report/page/draw.js"
    .incbin "lab/report/page/view.js"
    .incbin "lab/report/page/path.js"
    .incbin "lab/report/page/controls.js"
    .incbin "lab/report/page/panel.js"
    .incbin "lab/report/page/legend.js"
    .incbin "lab/report/page/tables.js"
    .incbin "lab/report/page/plots.js"
    .incbin "lab/report/page/matrix.js"
    .incbin "lab/report/page/search.js"
    .incbin "lab/report/page/page.js"
    .byte 0
    .section .note.GNU-stack, "", %progbits
