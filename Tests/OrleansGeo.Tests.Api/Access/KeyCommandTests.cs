using OrleansGeo.Api.Access;
using OrleansGeo.Security;

namespace OrleansGeo.Tests.Api.Access;

/// <summary>Creating API keys, and reading the created lines.</summary>
public sealed class KeyCommandTests : IDisposable
{
    private readonly KeyFile _keys = new();

    public void Dispose() => _keys.Dispose();

    [Fact]
    public void New_key_is_printed_once_and_its_line_contains_no_secret()
    {
        var (code, output, errors) = Run("orders", ["read:shop", "write:logs"], null);
        Assert.Equal((0, ""), (code, errors));
        var lines = output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal(2, lines.Length);
        var (text, line) = (lines[0]["key:  ".Length..], lines[1]["line: ".Length..]);
        var secret = text.Split('.')[2];
        Assert.Equal(43, secret.Length);
        Assert.DoesNotContain(secret, line, StringComparison.Ordinal);
        var ring = ApiKeyRing.Parse(line, out _)!;
        Assert.Equal("orders", ring.Find(text)!.Name);
        Assert.Equal(line, ring.Find(text)!.ToString());
    }

    [Fact]
    public void Two_keys_differ() =>
        Assert.NotEqual(ApiKey.New("a", []).Text, ApiKey.New("a", []).Text);

    [Fact]
    public void Lines_are_added_to_the_key_file_and_names_are_unique()
    {
        File.WriteAllText(_keys.Path, "# mine");
        var first = _keys.Add("a", "observe");
        var second = _keys.Add("b", "read:x,admin:*");
        var ring = ApiKeyFile.Read(_keys.Path);
        Assert.Equal((2, "a", "b"), (ring.Count, ring.Find(first)!.Name, ring.Find(second)!.Name));
        var (code, output, errors) = Run("a", ["observe"], _keys.Path);
        Assert.Equal((2, ""), (code, output));
        Assert.Contains("already", errors, StringComparison.Ordinal);
        Assert.Equal(2, ApiKeyFile.Read(_keys.Path).Count);
    }

    [Theory]
    [InlineData("a b", "observe", "--name a b")]
    [InlineData("", "observe", "--name")]
    [InlineData("a.b", "observe", "--name a.b")]
    [InlineData("a", "observe:shop", "--grant observe:shop")]
    [InlineData("a", "read", "--grant read")]
    [InlineData("a", "read:", "--grant read:")]
    [InlineData("a", "read:shop*", "--grant read:shop*")]
    [InlineData("a", "own:*", "--grant own:*")]
    [InlineData("a", "read:*,", "--grant ")]
    public void Invalid_arguments_print_one_line_and_create_nothing(string name, string grant, string words)
    {
        var (code, output, errors) = Run(name, [grant], _keys.Path);
        Assert.Equal((2, ""), (code, output));
        Assert.Contains(words, Assert.Single(errors.Split('\n', StringSplitOptions.RemoveEmptyEntries)), StringComparison.Ordinal);
        Assert.False(File.Exists(_keys.Path));
    }

    [Fact]
    public void Limits_are_kept_in_the_line_of_the_key()
    {
        var text = _keys.Add("a", ["observe"], ["open-transactions=5", "bytes-per-second=8192KiB", "requests-per-second=100"]);
        var key = ApiKeyFile.Read(_keys.Path).Find(text)!;
        Assert.Equal((100, 8L << 20, 5), (key.Limits.RequestsPerSecond, key.Limits.BytesPerSecond, key.Limits.OpenTransactions));
        Assert.EndsWith(
            " observe requests-per-second=100 bytes-per-second=8MiB open-transactions=5\n", File.ReadAllText(_keys.Path),
            StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("requests-per-second")]
    [InlineData("requests-per-second=")]
    [InlineData("requests-per-second=0")]
    [InlineData("requests-per-second=-1")]
    [InlineData("requests-per-second=1.5")]
    [InlineData("requests-per-second=1KiB")]
    [InlineData("requests-per-second=3000000000")]
    [InlineData("bytes-per-second=8MB")]
    [InlineData("bytes-per-second=9000000000GiB")]
    [InlineData("open-transactions=0")]
    [InlineData("connections=5")]
    [InlineData("requests-per-second=5", "requests-per-second=5")]
    public void Invalid_limits_are_rejected_and_named(params string[] limits)
    {
        using var output = new StringWriter();
        using var errors = new StringWriter();
        Assert.Equal(2, KeyCommand.Run("a", ["observe"], _keys.Path, output, errors, limits));
        Assert.StartsWith(
            $"key: --limit {limits[^1]} is invalid or repeated; it must be requests-per-second=", errors.ToString(),
            StringComparison.Ordinal);
        Assert.False(File.Exists(_keys.Path));
    }

    [Theory]
    [InlineData("a", "line 2: the line does not have the form NAME HASH GRANT")]
    [InlineData("a sha256:AAAA observe", "line 2: the hash of a must be")]
    [InlineData("a md5:AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA= observe", "line 2: the hash of a must be")]
    [InlineData("a sha256:AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA= all", "line 2: a has the invalid grant 'all'")]
    [InlineData("ok sha256:AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA= observe", "line 2: its name is not unique")]
    [InlineData(
        "a sha256:AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA= observe rate=5", "line 2: a has the invalid or repeated limit 'rate=5'")]
    public void File_with_an_invalid_line_is_rejected_and_the_line_is_named(string line, string words)
    {
        File.WriteAllText(_keys.Path, $"ok sha256:AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA= observe\n{line}\n");
        var refused = Assert.Throws<UnusableFileException>(() => ApiKeyFile.Read(_keys.Path));
        Assert.Contains(words, refused.Message, StringComparison.Ordinal);
        Assert.DoesNotContain('\n', refused.Message);
    }

    [Fact]
    public void Missing_file_is_rejected() => Assert.Throws<UnusableFileException>(() => ApiKeyFile.Read(_keys.Path));

    private static (int Code, string Output, string Errors) Run(string name, string[] grants, string? file)
    {
        using var output = new StringWriter();
        using var errors = new StringWriter();
        return (KeyCommand.Run(name, grants, file, output, errors), output.ToString(), errors.ToString());
    }
}
