<rows>
<row a="1" b="abc"/>
<row><a>2</a></row>
</rows>
