/* The page's style and script, as C strings. */
    .section .rodata
    .global page_style, page_script
page_style:
    .incbin "common/web/colours.css"
    .incbin "lab/report/html/page/page.css"
    .byte 0
page_script:
    .incbin "lab/report/html/page/run.js"
    .incbin "common/web/elements.js"
    .incbin "lab/report/html/page/parts.js"
    .incbin "lab/report/html/page/sheet.js"
    .incbin "lab/report/html/page/draw.js"
    .incbin "lab/report/html/page/view.js"
    .incbin "lab/report/html/page/path.js"
    .incbin "lab/report/html/page/controls.js"
    .incbin "lab/report/html/page/panel.js"
    .incbin "lab/report/html/page/legend.js"
    .incbin "lab/report/html/page/tables.js"
    .incbin "lab/report/html/page/plots.js"
    .incbin "lab/report/html/page/matrix.js"
    .incbin "lab/report/html/page/search.js"
    .incbin "lab/report/html/page/page.js"
    .byte 0
    .section .note.GNU-stack, "", %progbits
