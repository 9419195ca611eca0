using OrleansGeo.BackupLocations;
using OrleansGeo.Protocol;

namespace OrleansGeo.Tests.Api.Backups;

/// <summary>Folders and S3-compatible storage as places for backups.</summary>
public sealed class BackupLocationTests : IAsyncLifetime
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("geo-locations");
    private S3Mock _server = null!;

    private string Keys => Path.Combine(_folder.FullName, "keys");

    public async ValueTask InitializeAsync()
    {
        // The location must not need this. If it does, the test must still call nothing but its own server.
        Environment.SetEnvironmentVariable("AWS_EC2_METADATA_DISABLED", "true");
        _server = await S3Mock.StartAsync();
        await File.WriteAllLinesAsync(Keys, [S3Mock.AccessKey, "test-secret-key"]);
    }

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    [Theory]
    [InlineData("folder")]
    [InlineData("s3")]
    public async Task Files_are_written_listed_read_and_deleted(string kind)
    {
        var location = kind == "s3" ? Bucket() : Open(_folder.CreateSubdirectory("root").FullName);
        var large = new byte[300_000];
        new Prng(1).Fill(large);
        string[] paths = ["a/1/w", "a/1/x", "a/1/y", "a/1/z", "a/2/x", "ab/1/x", "c/1/x"];
        await Task.WhenAll(paths.Select(path => location.WriteAsync(path, new byte[1])));
        await Task.WhenAll(location.WriteAsync("a/1/x", large), location.WriteAsync("a/1/x", large));
        Assert.Equal(large, await location.ReadAsync("a/1/x"));
        Assert.Null(await location.ReadAsync("a/3/x"));
        Assert.Equal(["a", "ab", "c"], (await location.ListAsync("")).Order());
        Assert.Equal(["1", "2"], (await location.ListAsync("a")).Order());
        Assert.Equal(["w", "x", "y", "z"], (await location.ListAsync("a/1")).Order());
        Assert.Empty(await location.ListAsync("missing"));
        Assert.Equal(
            kind == "s3" ? paths.Select(static path => $"geo/one/{path}") : [], _server.Objects.Keys.Order(StringComparer.Ordinal));

        await Task.WhenAll(paths.Append("a/1/missing").Select(location.DeleteAsync));
        Assert.Empty(await location.ListAsync(""));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(64 << 10)]
    [InlineData((1 << 20) + 4_097)]
    public async Task A_folder_writes_whole_blocks_and_the_rest(int bytes)
    {
        var (location, buffer) = (Open(_folder.CreateSubdirectory("root").FullName), new byte[bytes + 3]);
        new Prng(2).Fill(buffer);
        await location.WriteAsync("a/fast", new(buffer, 3, bytes));
        await location.WriteInSmallPiecesAsync("a/slow", new(buffer, 3, bytes));
        Assert.All(await Task.WhenAll(location.ReadAsync("a/fast"), location.ReadAsync("a/slow")), read => Assert.Equal(buffer[3..], read));
    }

    [Fact]
    public async Task Only_the_beginning_of_a_huge_file_is_read()
    {
        var root = _folder.CreateSubdirectory("root").FullName;
        using (var sparse = File.OpenHandle(Path.Combine(root, "huge"), FileMode.CreateNew, FileAccess.Write))
        {
            RandomAccess.SetLength(sparse, 3L << 30);
        }

        Assert.Equal(IBackupLocation.FileBytesMax, (await Open(root).ReadAsync("huge"))!.Length);
    }

    [Fact]
    public async Task Work_that_hangs_takes_only_some_threads_and_stops_no_write()
    {
        var location = Open(_folder.CreateSubdirectory("root").FullName);
        using var release = new SemaphoreSlim(0);
        using var started = new SemaphoreSlim(0);
        var running = 0;
        Task<int>[] calls = [.. Enumerable.Range(0, 40).Select(_ => location.ComputeAsync(Hang))];
        for (var i = 0; i < 8; i++)
        {
            await started.WaitAsync(TestContext.Current.CancellationToken);
        }

        await location.WriteAsync("a/b", new byte[1]);
        release.Release(calls.Length);
        Assert.Equal(8, (await Task.WhenAll(calls)).Max());

        int Hang()
        {
            var atOnce = Interlocked.Increment(ref running);
            started.Release();
            release.Wait();
            Interlocked.Decrement(ref running);
            return atOnce;
        }
    }

    [Fact]
    public async Task A_folder_is_neither_created_nor_left()
    {
        var missing = Path.Combine(_folder.FullName, "not-mounted");
        Assert.True((await Assert.ThrowsAsync<BackupLocationException>(() => Open(missing).WriteAsync("a/b", new byte[1]))).IsPermanent);
        Assert.False(Directory.Exists(missing));
        var location = Open(_folder.CreateSubdirectory("root").FullName);
        await Assert.ThrowsAsync<BackupLocationException>(() => location.ReadAsync("../keys"));
        await Assert.ThrowsAsync<BackupLocationException>(() => location.ReadAsync(Keys));
    }

    [Fact]
    public async Task Errors_of_S3_say_whether_a_retry_helps_and_show_no_keys()
    {
        Assert.Equal(("the storage answered 404 NoSuchBucket", true), await FailureAsync(Bucket("other")));
        var location = Bucket();
        _server.IsBusy = true;
        Assert.Equal(("the storage answered 503 SlowDown", false), await FailureAsync(location));
        _server.IsBusy = false;
        Assert.Null(await location.ReadAsync("a"));
        await File.WriteAllLinesAsync(Keys, ["replaced-key", "replaced-secret"], TestContext.Current.CancellationToken);
        Assert.Equal(("the storage answered 403 InvalidAccessKeyId", true), await FailureAsync(location));

        static async Task<(string Message, bool IsPermanent)> FailureAsync(IBackupLocation location)
        {
            var failure = await Assert.ThrowsAsync<BackupLocationException>(() => location.ReadAsync("a"));
            return (failure.Message, failure.IsPermanent);
        }
    }

    [Theory]
    [InlineData("/hidden")]
    [InlineData("a b=/hidden")]
    [InlineData("a=hidden")]
    [InlineData("a=s3://bucket?keys=hidden")]
    [InlineData("a=s3://bucket/hidden?endpoint=http://127.0.0.1")]
    [InlineData("a=s3://id:hidden@bucket?endpoint=http://127.0.0.1&keys=k")]
    [InlineData("a=s3://bucket?endpoint=http://127.0.0.1&keys=k&secret=hidden")]
    [InlineData("a=/one", "a=/hidden")]
    public void An_invalid_setting_is_refused_and_not_repeated(params string[] settings) =>
        Assert.DoesNotContain("hidden", Assert.Single(BackupLocationSettings.Wrong(settings)), StringComparison.Ordinal);

    private static IBackupLocation Open(string place)
    {
        Assert.Empty(BackupLocationSettings.Wrong([$"test={place}"]));
        return BackupLocationSettings.Open([$"test={place}"])["test"];
    }

    private IBackupLocation Bucket(string name = S3Mock.Bucket) => Open($"s3://{name}/geo/one?endpoint={_server.Url}&keys={Keys}");
}
