--- The HTML of a mail, as a template for usher.design. Styles are inline, because many mail programs drop style sheets.
return {
    -- The setting `layout` has no header of ours, so the content begins with this.
    mark = [[
{{#logo}}<div style="margin:0 0 16px;font-weight:bold"><img src="{{logo}}" alt="" height="48"
style="margin-right:12px;vertical-align:middle">{{venue}}</div>{{/logo}}]],

    content = [[
<h1 style="margin:0 0 16px;font-size:22px;line-height:1.3">{{subject}}</h1>
{{#paragraphs}}<p>{{.}}</p>
{{/paragraphs}}
{{#sections}}
{{#heading}}<p style="margin-top:24px">{{heading}}</p>{{/heading}}
<h2 style="margin:24px 0 4px;font-size:18px">{{title}}</h2>
{{#lines}}<div>{{.}}</div>
{{/lines}}
{{#tickets}}
<div style="margin:16px 0;padding:16px;border:1px solid #c9c4ba;border-top:4px solid $accent;border-radius:8px;
text-align:center">
<div style="font-size:18px;font-weight:bold">{{label}}</div>
{{#image}}<img src="{{image}}" alt="{{alt}}" width="220" height="220">{{/image}}
<div style="font-family:monospace">{{code}}</div>
</div>
{{/tickets}}{{#paragraphs}}<p>{{.}}</p>{{/paragraphs}}
{{/sections}}
{{#has_bill}}<table role="presentation" width="100%" cellpadding="0" cellspacing="0"
style="margin:24px 0 0;font:inherit">
{{#bill}}<tr><td style="padding:6px 0;border-bottom:1px solid #e4e0d8;color:#5c574e">{{label}}</td>
<td align="right" style="padding:6px 0 6px 12px;border-bottom:1px solid #e4e0d8;color:#1d1b18;white-space:nowrap">
{{value}}</td></tr>
{{/bill}}{{#total}}<tr style="font-weight:bold"><td style="padding:6px 0">{{label}}</td>
<td align="right" style="padding:6px 0 6px 12px;white-space:nowrap">
{{value}}</td></tr>{{/total}}</table>{{/has_bill}}
{{#notes}}<p>{{.}}</p>
{{/notes}}
{{#bank}}<p>{{text}}</p>
<div style="padding:8px 16px;border:1px solid #c9c4ba;border-radius:8px">
{{#rows}}<div style="margin:8px 0"><div style="color:#5c574e;font-size:14px">{{label}}</div>
<div style="font-weight:bold">{{value}}</div></div>
{{/rows}}</div>{{/bank}}
{{#link}}<p style="margin:24px 0"><a href="{{link}}" style="display:inline-block;padding:12px 20px;background:$accent;
color:$on_accent;border-radius:8px;font-weight:bold;text-decoration:none">{{link_text}}</a></p>{{/link}}
{{#closing}}<p style="margin:4px 0;color:#5c574e;font-size:14px">{{.}}</p>
{{/closing}}]],
}
