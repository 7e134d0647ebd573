/* The files of the page, as C strings. recording.c joins them. */
    .section .rodata
    .global live_page_html, live_page_style, live_page_script
live_page_html:
    .incbin "lab/show/live/page/page.html"
    .byte 0
live_page_style:
    .incbin "common/web/colours.css"
    .incbin "lab/show/live/page/page.css"
    .byte 0
live_page_script:
    .incbin "lab/show/live/page/words.js"
    .incbin "common/web/elements.js"
    .incbin "lab/show/live/page/rows.js"
    .incbin "lab/show/live/page/cards.js"
    .incbin "lab/show/live/page/screen.js"
    .incbin "lab/show/live/page/menus.js"
    .incbin "lab/show/live/page/classroom.js"
    .incbin "lab/show/live/page/saved.js"
    .incbin "lab/show/live/page/page.js"
    .byte 0
    .section .note.GNU-stack, "", %progbits
