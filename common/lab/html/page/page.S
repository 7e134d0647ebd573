/* The page's style and script, as C strings. */
    .section .rodata
    .global page_style, page_script
page_style:
    .incbin "common/lab/html/page/colours.css"
    .incbin "common/lab/html/page/page.css"
    .byte 0
page_script:
    .incbin "common/lab/html/page/run.js"
    .incbin "common/elements.js"
    .incbin "common/lab/html/page/sheet.js"
    .incbin "common/lab/html/page/draw.js"
    .incbin "common/lab/html/page/view.js"
    .incbin "common/lab/html/page/panel.js"
    .incbin "common/lab/html/page/tables.js"
    .incbin "common/lab/html/page/plots.js"
    .incbin "common/lab/html/page/matrix.js"
    .incbin "common/lab/html/page/page.js"
    .byte 0
    .section .note.GNU-stack, "", %progbits
