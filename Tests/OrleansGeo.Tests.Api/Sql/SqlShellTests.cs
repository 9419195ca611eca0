using System.Threading.Channels;
using OrleansGeo.Cli;
using OrleansGeo.Cli.Editing;
using OrleansGeo.Tests.Api.Cli;

namespace OrleansGeo.Tests.Api.Sql;

/// <summary><c>geo sql</c> on a terminal.</summary>
public sealed class SqlShellTests
{
    private static readonly string[] s_shell = ["sql", "shop"];

    [Fact]
    public async Task Shell_joins_lines_and_continues_after_an_error()
    {
        await using var node = await PreparedSqlNode.StartAsync();
        using var geo = new Geo(node.Url) { HasTerminal = true };
        var outcome = await geo.RunAsync(s_shell, "\nSELECT ';\n',\n  wrong;\nBEGIN;\nSELECT 2;\nCOMMIT;\n\\q\nSELECT 3;\n");
        Assert.Equal((ExitCodes.Done, PreparedSqlNode.Table), (outcome.Code, outcome.Output));
        Assert.Contains("shop->   wrong;\nrefused (SQLSTATE 42703)\nline 3:", outcome.Errors, StringComparison.Ordinal);
        Assert.Contains("at COMMIT or ROLLBACK.\nshop=*> SELECT 2;", outcome.Errors, StringComparison.Ordinal);
        Assert.Equal(["SELECT ';\n',\n  wrong;", "BEGIN;\nSELECT 2;\nCOMMIT;"], node.Texts);
    }

    [Fact]
    public async Task Ctrl_C_discards_the_typed_text_or_cancels_the_statement()
    {
        await using var node = await PreparedSqlNode.StartAsync();
        var keys = Channel.CreateUnbounded<char>();
        using var geo = new Geo(node.Url) { HasTerminal = true, LaterKeys = keys.Reader };
        var shell = geo.RunAsync(s_shell, $"BEGIN;\nINSERT{Keys.Interrupt}INSERT endless; SELECT 1;\nSELECT 2;\n");
        await node.Waiting;
        Assert.All($"{Keys.Interrupt}SELECT 3;\n{Keys.EndOfInput}", key => Assert.True(keys.Writer.TryWrite(key)));
        var outcome = await shell;
        Assert.Equal(ExitCodes.Done, outcome.Code);
        Assert.Matches("(?s)none of its statements was executed.*may have taken effect.*Cancelled", outcome.Errors);
        Assert.Equal(["INSERT endless;", "SELECT 3;"], node.Texts);
    }

    [Fact]
    public async Task History_has_whole_statements_and_is_private()
    {
        await using var node = await PreparedSqlNode.StartAsync();
        using var geo = new Geo(node.Url) { HasTerminal = true };
        await geo.RunAsync(s_shell, "SELECT '\\n',\n2;\n SELECT 'secret';\n");
        await geo.RunAsync(s_shell, $"{Keys.Up}{Keys.Left}3\n");
        Assert.Equal("SELECT '\\n',\n23;", node.Texts.Last());
        var file = Path.Combine(geo.Folder, "configuration", "sql-history");
        Assert.True(OperatingSystem.IsWindows() || File.GetUnixFileMode(file) == (UnixFileMode.UserRead | UnixFileMode.UserWrite));
    }

    [Fact]
    public void History_is_shortened_and_works_without_its_file()
    {
        using var geo = new Geo(null);
        var path = geo.File("history", string.Join('\n', Enumerable.Range(0, 3 * HistoryFile.EntriesMax)));
        new HistoryFile(path, static warning => Assert.Fail(warning)).Load();
        Assert.Equal(Enumerable.Range(2 * HistoryFile.EntriesMax, HistoryFile.EntriesMax).Select(static n => $"{n}"), File.ReadLines(path));

        var warnings = new List<string>();
        var unsaved = new HistoryFile(Path.Combine(path, "below-a-file"), warnings.Add);
        unsaved.Add("a");
        unsaved.Add("b");
        Assert.Equal(["a", "b"], unsaved.Entries);
        Assert.Single(warnings);
    }

    [Theory]
    [InlineData("ac<b", "ab|c")]
    [InlineData("b^a$c>>", "abc|")]
    [InlineData("a😀😀<#", "a|😀")]
    [InlineData("a😀b^>X", "a|b")]
    [InlineData("^<#X\0", "|")]
    [InlineData("one two  W", "one |")]
    [InlineData("abcd<<K", "ab|")]
    [InlineData("abcd<<U", "|cd")]
    [InlineData("newPPP", "old¶one|")]
    [InlineData("newP!PN", "last!|")]
    [InlineData("newPNN", "new|")]
    [InlineData("0123456789abc", "3456789abc|")]
    [InlineData("0123456789abc^", "|0123456789")]
    [InlineData("一二三四五六", "二三四五六|")]
    public void Keys_edit_the_line_and_long_lines_scroll(string keys, string expected)
    {
        const string Names = "<>^$#XWKUPN";
        char[] meanings =
        [
            Keys.Left, Keys.Right, Keys.Home, Keys.End, Keys.Backspace, Keys.Delete, Keys.DeleteWord, Keys.DeleteToEnd, Keys.DeleteToStart,
            Keys.Up, Keys.Down,
        ];
        var line = new EditedLine(["old\none", "last"]);
        foreach (var key in keys)
        {
            line.Press(Names.IndexOf(key, StringComparison.Ordinal) is >= 0 and var at ? meanings[at] : key);
        }

        var (before, after) = line.Scroll(10);
        Assert.Equal(expected, $"{before}|{after}");
    }
}
