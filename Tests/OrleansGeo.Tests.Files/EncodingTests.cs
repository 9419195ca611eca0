using System.Text;

namespace OrleansGeo.Tests.Files;

public sealed class EncodingTests
{
    [Theory]
    [InlineData("café")]
    [InlineData("Müller, Größe, Österreich")]
    public void Text_that_all_Latin_code_pages_agree_on_needs_no_option(string text)
    {
        var file = Sample.Open(Encode(1252, $"id;note\na;{text}"));
        Assert.Equal(($"a|{text}", "windows-1252"), (file.Show(), file.Encoding));
    }

    [Theory]
    [InlineData(1252, "windows-1252", "crème")]
    [InlineData(1252, "windows-1252", "5 €")]
    [InlineData(1250, "windows-1250", "Łódź")]
    [InlineData(1251, "windows-1251", "Москва")]
    [InlineData(1251, "windows-1251", "да")]
    [InlineData(1251, "windows-1251", "й")]
    [InlineData(1254, "windows-1254", "Iğdır")]
    [InlineData(850, "ibm850", "Müller")]
    [InlineData(10000, "macintosh", "café")]
    [InlineData(932, "shift_jis", "東京")]
    [InlineData(936, "gbk", "北京")]
    public void Other_text_is_refused_until_its_encoding_is_given(int page, string name, string text)
    {
        var content = Encode(page, $"id;note\na;ok\nb;{text}\n");
        var refusal = Assert.Throws<FileRefusedException>(() => Sample.Open(content));
        Assert.Equal((FileRefusedException.AmbiguousCode, 3, "encoding"), (refusal.Code, refusal.Line, refusal.Option));
        Assert.NotEqual(refusal.Readings[0], refusal.Readings[1]);
        Assert.Equal($"a|ok / b|{text}", Sample.Open(content, options: $"encoding={name}").Show());
    }

    [Fact]
    public void Refusal_shows_the_word_in_two_code_pages() => Assert.EndsWith(
        "can be \"crème\" or \"crčme\"; choose with encoding=windows-1252 or encoding=windows-1250",
        Assert.Throws<FileRefusedException>(() => Sample.Open(Encode(1252, "id,note\na,crème\n"))).Message, StringComparison.Ordinal);

    [Fact]
    public void Encoding_is_checked_to_the_end_of_the_file()
    {
        var rows = string.Concat(Enumerable.Repeat("b,plain\n", 50_000));
        byte[] mixed = [.. Encoding.UTF8.GetBytes($"id,note\na,café\n{rows}"), .. Encode(1252, "c,café\n")];
        Assert.Equal("encoding", Assert.Throws<FileRefusedException>(() => Sample.Open(mixed)).Option);
        Assert.Equal(50_003, Assert.Throws<FileRefusedException>(() => Sample.Open(mixed, options: "encoding=utf-8")).Line);
        Assert.EndsWith("c|café", Sample.Open(Encode(1252, $"id,note\n{rows}c,café\n")).Show(), StringComparison.Ordinal);
    }

    [Fact]
    public void File_that_ends_within_a_character_is_refused()
    {
        byte[] content = [.. Encoding.UTF8.Preamble, .. "id\né"u8[..^1]];
        Assert.Equal(
            "line 2: the line has bytes that are not utf-8", Assert.Throws<FileRefusedException>(() => Sample.Open(content)).Message);
    }

    private static byte[] Encode(int page, string text) => CodePagesEncodingProvider.Instance.GetEncoding(page)!.GetBytes(text);
}
