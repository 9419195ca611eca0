using System.Text;

namespace OrleansGeo.Tests.Files;

/// <summary>Formats, delimiters, headers and quotes.</summary>
public sealed class LayoutTests
{
    [Theory]
    [InlineData("id,n,note\na,1,x\n")]
    [InlineData("id,n,note\ra,1,x")]
    [InlineData("id;n;note\r\na;1;x\r\n\r\n")]
    [InlineData("id|n|note\na|1|x\n")]
    [InlineData("note\tid\tn\nx\ta\t 1\n")]
    [InlineData("sep=;\nID;N;Note\na;1;x\n;;\n  \n")]
    [InlineData("id, n, note,\na, 1, \"x\",\n")]
    [InlineData("\"id\", \"n\", \"note\"\n\"a\", \"1\", \"x\"\n")]
    [InlineData("id ,n ,note \na,1,x\n")]
    [InlineData("\n\nid,n,note\n\"a\",\"1\",\"x\"\n\"\",\"\",\"\"")]
    [InlineData("Rows of May\n\nid,n,note\na,1,x\n")]
    [InlineData("Note;;\n;;\nid;n;note\na;1;x\n")]
    [InlineData("# Exported: May 1, 2024, 12:00\n# Source: shop\nid,n,note\na,1,x\n")]
    [InlineData("Details,Values,\nid,n,note\na,1,x\n")]
    [InlineData("[id],[n],[note]\na,1,x\n")]
    [InlineData("id,,n,note\na,,1,x\n")]
    [InlineData("{\"id\":\"a\",\"n\":1,\"note\":\"x\"}")]
    [InlineData("\r\n {\"Note\":\"x\", \"ID\":\"a\", \"n\":\"1\"}\r\n\r\n")]
    [InlineData("[{\"id\":\"a\",\"n\":1.0,\"note\":\"x\"}]")]
    [InlineData("[\n  {\n    \"id\": \"a\",\n    \"n\": 1,\n    \"note\": \"x\",\n  },\n]\n")]
    [InlineData("{\n  \"id\": \"a\",\n  \"n\": 1,\n  \"note\": \"x\"\n}\n")]
    [InlineData("{\n  \"rows\": [{\"id\":\"a\",\"n\":1,\"note\":\"x\"}]\n}")]
    public void Same_row_is_read_from_every_form(string text)
    {
        Encoding[] encodings = [Encoding.UTF8, Encoding.Unicode, Encoding.BigEndianUnicode, Encoding.UTF32];
        Assert.All(encodings, encoding => Assert.Equal("a|1|x", Sample.Open([.. encoding.Preamble, .. encoding.GetBytes(text)]).Show()));
        Assert.All(encodings[..3], encoding => Assert.Equal("a|1|x", Sample.Open(encoding.GetBytes(text)).Show()));
    }

    [Theory]
    [InlineData("id,note\na,\"two\r\nlines, \"\"quoted\"\"\"\n", "", "a|two\r\nlines, \"quoted\"")]
    [InlineData("id,note\na,\nb,\"\"\n", "", "a|null / b|")]
    [InlineData("id,note\na,5\" disk\nb,3\" disk\n", "", "a|5\" disk / b|3\" disk")]
    [InlineData("id,note\na, x \n", "", "a| x ")]
    [InlineData("id,note\n\"\uFEFFa\",x\n", "", "\uFEFFa|x")]
    [InlineData("id,note\na, x \nb,\" y \"\n", "trim=true", "a|x / b| y ")]
    [InlineData("id,note\n#1,NA\n", "", "#1|NA")]
    [InlineData("id,note\n#1,NA\nb,NA\nc,\"NA\"", "comment=#&null=NA,NULL", "b|null / c|NA")]
    [InlineData("id\tnote\na\t\"x\nb\t\"y\" z\n", "noQuotes=true", "a|\"x / b|\"y\" z")]
    [InlineData("a;1\nb;2\n", "names=id,n", "a|1 / b|2")]
    [InlineData("Nr;Art;Zahl\na;z;1\n", "names=id,-,n&header=1", "a|1")]
    [InlineData("id,n,note\na,1\n", "shortRows=true", "a|1|null")]
    [InlineData("id,remarks,n\na,checked,1\n", "ignoreUnknown=true", "a|1")]
    [InlineData("x,2,y\nid,n,note\na,1,x\n", "header=2", "a|1|x")]
    [InlineData("id:n\na:1\n", "delimiter=:", "a|1")]
    [InlineData("id§n§note\na§1§\"x§y\"\nb§2§x\u001Fy\n", "delimiter=§", "a|1|x§y / b|2|x\u001Fy")]
    [InlineData("id'n\na'1\n", "delimiter='&quote=single", "a|1")]
    [InlineData("sep=¦\nid¦n\na¦1\n", "", "a|1")]
    [InlineData("id,n\na,1\nb,2\nTotal,3\n", "totals=skip", "a|1 / b|2")]
    [InlineData("id,n\na,1\nb,2\nTotal,3\n", "totals=keep", "a|1 / b|2 / Total|3")]
    [InlineData("id,n\nShell,1\nTotal,7\n", "", "Shell|1 / Total|7")]
    [InlineData("", "", "")]
    [InlineData("id,n\r\n", "", "")]
    [InlineData("[]", "", "")]
    public void File_is_read_as_its_options_say(string text, string options, string rows) =>
        Assert.Equal(rows, Sample.Open(text, options: options).Show());

    [Theory]
    [InlineData("id;\na;\nb;\n")]
    [InlineData("id\t\na\t\nb\t\n")]
    [InlineData("id,\na,\nb,\n")]
    [InlineData("id;;\na;;\nb;;\n")]
    public void Delimiter_after_the_only_column_is_not_part_of_its_values(string text)
    {
        Assert.Equal("a / b", Sample.Open(text).Show());
        Assert.Equal("a / b", Sample.Open(text, null).Show());
        Assert.Equal("a / b", Sample.Open(text, options: "names=id&header=1").Show());
    }

    [Fact]
    public void Many_line_feeds_after_a_brace_are_read_in_linear_time()
    {
        // In quadratic time, this takes minutes.
        var before = ProcessorTime.OfThread;
        Assert.StartsWith("line 1: ", Sample.Open("{" + new string('\n', 260_000)).Show(), StringComparison.Ordinal);
        Assert.InRange(ProcessorTime.OfThread - before, TimeSpan.Zero, TimeSpan.FromSeconds(20));
    }

    [Theory]
    [InlineData("First Name,ZIP-Code,Größe (cm)")]
    [InlineData("firstName,zip code,grosse_cm")]
    public void Names_match_whatever_their_case_and_spaces(string header) =>
        Assert.Equal("a|b|c", Sample.Open($"{header}\na,b,c", "first_name:string,zipCode:string,grosse_cm:string").Show());

    [Theory]
    [InlineData("id,n\nb,1.5\nz,9", 2, "n: expected an int64")]
    [InlineData("id,n\r\n\"a\r\nb\",1\r\n\r\nc\r\nz,9", 5, "1 values, but the header has 2")]
    [InlineData("id,note,n\na,Smith, John,\nz,,9", 2, "4 values, but the header has 3")]
    [InlineData("id,n,\na,1,x\nz,9,", 2, "column 3 of the file has no name")]
    [InlineData("id,note,\na,Smith, John\nz,9", 2, "column 3, which has no name; to name all columns, use names=")]
    [InlineData("id,n\n\"a\"b,1\nz,9", 2, "after the closing quote")]
    [InlineData("id,n\n,kg\nz,9", 2, "id: the value is missing")]
    [InlineData("id,n\n,1\nz,9", 2, "id: the value is missing")]
    [InlineData("id,note\na,b\nid,note\nz,9", 3, "repeats the header")]
    [InlineData("\uFEFFid,note\na,b\n\uFEFFid,note\nz,9", 3, "byte order mark")]
    [InlineData("\uFEFF\"id\",\"note\"\na,b\n\uFEFF\"id\",\"note\"\nz,9", 3, "byte order mark")]
    [InlineData("\uFEFFid,note\n\uFEFFid,note\nz,9", 2, "byte order mark")]
    [InlineData("id,n\na,n/a\nz,9", 2, "use null=n/a")]
    [InlineData("{\"id\":\"a\"}\n\n{\"id\":\"b\",\"m\":1}\n{\"id\":\"z\"}", 3, "no column \"m\"")]
    [InlineData("{\"id\":\"a\"}\r\n{\"id\":5}\r\n{\"id\":\"z\"}", 2, "id: expected a string")]
    [InlineData("{\"id\":\"a\",\"id\":\"b\"}\n{\"id\":\"z\"}", 1, "not one JSON object")]
    [InlineData("{\"id\":\"a\",\"ID\":\"b\"}\n{\"id\":\"z\"}", 1, "twice")]
    [InlineData("{\"id\":\"a\n{\"id\":\"z\"}", 1, "not one JSON object")]
    [InlineData("{\"id\":\"\\ud800\"}\n{\"id\":\"z\"}", 1, "surrogate")]
    [InlineData("{\"n\":1}\n{\"id\":\"z\"}", 1, "the key column id is missing")]
    [InlineData("[\n{\"id\":\"]}\\\"\"},\n7,\n{\"id\":\"z\"}]", 3, "must be a JSON object")]
    public void Wrong_row_is_named_and_does_not_hide_the_next(string text, int line, string reason)
    {
        var rows = Sample.Open(text).Read().ToList();
        var wrong = Assert.Single(rows, static row => row.Error is not null);
        Assert.Equal(line, wrong.Line);
        Assert.Contains(reason, wrong.Error, StringComparison.Ordinal);
        Assert.Equal("z", rows[^1].Values[0].Value.AsString());
    }

    [Theory]
    [InlineData("id,n\na,1\n\"b,2\nc,3\n", "line 3: a quote is not closed")]
    [InlineData("id,m\na,1\n", "line 1: t has no column \"m\"")]
    [InlineData("id,n,ID\na,1,b\n", "line 1: the header names the column id twice")]
    [InlineData("n,note\n1,x\n", "line 1: the key column id is missing")]
    [InlineData("a,1,x\nb,2,y\n", "line 1: no line names columns of t (id, n, note)")]
    [InlineData("a,1,x\nid,n,note\nb,2,y\n", "line 1: \"a,1,x\" can be the header or a title above the header in line 2")]
    [InlineData("id,n\na,1\nb,2\nTotal,3\n", "line 4, column id: \"Total\" can be the sum of the rows above or a row of the table")]
    [InlineData("[{\"id\":\"a\"},\n{\"id\":\"b\"}", "line 2: the file ends before its array is closed")]
    [InlineData("[{\"id\":\"a\"},\n{\"id\":\"b", "line 2: the file ends before this row is closed")]
    [InlineData("[{\"id\":\"a\"}\n{\"id\":\"b\"}]", "line 2: a comma is missing")]
    [InlineData("[{\"id\":\"a\"}]\n[{\"id\":\"b\"}]", "line 2: the file must end after its array")]
    [InlineData("// Rows of May\n[{\"id\":\"a\"}]", "line 1: JSON cannot have comments")]
    [InlineData("PK\u0003\u0004", "line 1: the file is not a workbook")]
    public void File_whose_rows_are_not_certain_is_refused(string text, string message) =>
        Assert.StartsWith(message, Sample.Refusal(text).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("decimal=dot")]
    [InlineData("encoding=klingon")]
    [InlineData("delimiter=ab")]
    [InlineData("header=0")]
    [InlineData("header=9")]
    [InlineData("timeZone=../../etc")]
    [InlineData("types=n:number")]
    [InlineData("primaryKey=m")]
    public void Wrong_option_is_named(string option) => Assert.Equal(option.Split('=')[0], Sample.Refusal("id,n\n", null, option).Option);

    [Fact]
    public void Notes_say_what_was_left_out_or_kept() => Assert.Matches(
        "above the header in line 2.*spaces around them, as in line 3, column note.*left out: \"x\"",
        string.Join(' ', Sample.Open("Title\nid,note,x\na, b,c\n", options: "ignoreUnknown=true").Notes));

    [Theory]
    [InlineData("id:uuid:default,n:int64:default", "mode=insert", "id,n\n,1\n", "1")]
    [InlineData("id:uuid:default,n:int64", "", "id,n\n,1\n", "line 2: the key column id is missing; to generate it, use mode=insert")]
    [InlineData("id:string,n:int64:default", "", "id,n\na,\n", "a")]
    public void Store_fills_in_an_empty_cell_of_a_required_column(string columns, string options, string text, string rows) =>
        Assert.Equal(rows, Sample.Open(text, columns, options).Show());

    [Theory]
    [InlineData("id,note\na,b\nc,\"")]
    [InlineData("{\"id\":\"a\"}\n\n{\"id\":\"")]
    [InlineData("[{\"id\":\"a\"},\n\n{\"id\":\"")]
    public void Huge_cell_is_refused_without_being_held_in_memory(string beginning)
    {
        var content = new byte[256 << 20];
        content.AsSpan().Fill((byte)'x');
        Encoding.UTF8.GetBytes(beginning, content);
        var before = GC.GetAllocatedBytesForCurrentThread();
        var refusal = Assert.Throws<FileRefusedException>(() => Sample.Open(content));
        Assert.StartsWith("line 3: the row has more than", refusal.Message, StringComparison.Ordinal);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 144 << 20);
    }

    [Theory]
    [InlineData("\n", ",")]
    [InlineData("\r\n", ",")]
    [InlineData("\r", ",")]
    [InlineData("\r\n", ", ")]
    public void Lines_are_counted_rightly_wherever_buffers_end(string end, string delimiter)
    {
        var (text, prng) = (new StringBuilder($"id{delimiter}n{delimiter}note{end}"), new Prng(1));
        var expected = new List<string>();
        for (var line = 2; line < 60_000; line++)
        {
            var note = new string('x', prng.Below(7)) + (prng.Below(3) == 0 ? $"{end}\"" : "");
            var isEmpty = prng.Below(5) == 0;
            text.Append(isEmpty ? "" : $"a{delimiter}{line}{delimiter}\"{note.Replace("\"", "\"\"")}\"").Append(end);
            expected.AddRange(isEmpty ? [] : [$"{line} {line} {note}"]);
            line += !isEmpty && note.EndsWith('"') ? 1 : 0;
        }

        var rows = Sample.Open(text.ToString()).Read();
        Assert.Equal(expected, rows.Select(static row => row.Error ?? $"{row.Line} {row.Values[1].Value} {row.Values[2].Value}"));
    }
}
