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
        Assert.Equal(2, (await location.ListSomeAsync("a/1", static _ => true, 2)).Count);
        Assert.Equal((true, false), (await location.ExistsAsync("a/1/x"), await location.ExistsAsync("a/3/x")));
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
        _server.Refusal = (503, "SlowDown");
        Assert.Equal(("the storage answered 503 SlowDown", false), await FailureAsync(location));
        _server.Refusal = null;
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
    [InlineData(400, "IncompleteBody", false)]
    [InlineData(400, "BadDigest", false)]
    [InlineData(403, "RequestTimeTooSkewed", false)]
    [InlineData(403, "InvalidObjectState", true)]
    [InlineData(501, "NotImplemented", true)]
    public async Task The_code_of_an_error_decides_whether_it_is_permanent(int status, string code, bool isPermanent)
    {
        _server.Refusal = (status, code);
        Assert.Equal(isPermanent, (await Assert.ThrowsAsync<BackupLocationException>(() => Bucket().ReadAsync("a"))).IsPermanent);
    }

    [Fact]
    public async Task A_file_in_the_place_of_a_folder_is_a_permanent_error()
    {
        var location = Open(_folder.CreateSubdirectory("root").FullName);
        await location.WriteAsync("a", new byte[1]);
        Assert.True((await Assert.ThrowsAsync<BackupLocationException>(() => location.WriteAsync("a/1/x", new byte[1]))).IsPermanent);
    }

    // The checksums of the backup then name the file. An error here would look like a broken connection, and be repeated.
    [Fact]
    public async Task A_file_that_differs_from_its_ETag_is_returned()
    {
        _server.Objects["geo/one/a"] = [2];
        _server.Before = static http =>
        {
            (http.Response.Headers.ETag, http.Response.ContentLength) = ($"\"{new string('0', 32)}\"", 1);
            return Task.CompletedTask;
        };
        Assert.Equal([2], await Bucket().ReadAsync("a"));
    }

    [Fact]
    public async Task A_list_of_some_files_reads_only_its_pages()
    {
        var pages = 0;
        Assert.All(Enumerable.Range(10, 20), i => _server.Objects[$"geo/one/a/{i}"] = []);
        _server.Before = _ => Task.FromResult(pages++);
        Assert.Equal(["11", "12", "13"], await Bucket().ListSomeAsync("a", static name => name != "10", 3));
        Assert.Equal(2, pages);
    }

    [Fact]
    public async Task A_transfer_has_no_time_limit_while_it_advances()
    {
        var time = new Timeouts();
        var location = Bucket(time);
        await location.WriteAsync("a", new byte[1 << 20]);
        var written = time.Restarts;
        await location.ReadAsync("a");
        Assert.All([written, time.Restarts - written], static restarts => Assert.True(restarts >= 8, $"{restarts} restarts"));
    }

    [Fact]
    public async Task A_transfer_gets_twice_the_time_after_a_timeout()
    {
        var time = new Timeouts();
        var location = Bucket(time);
        _server.Before = http =>
        {
            time.Expire();
            return Task.Delay(Timeout.Infinite, http.RequestAborted);
        };
        foreach (var seconds in new[] { 15, 30, 60 })
        {
            var failure = await Assert.ThrowsAsync<BackupLocationException>(() => location.ReadAsync("a"));
            Assert.EndsWith($"no answer in {seconds} seconds", failure.Message, StringComparison.Ordinal);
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

    private S3Location Bucket(TimeProvider time) => new(new(new(_server.Url), "us-east-1", S3Mock.Bucket, string.Empty, Keys), time);

    // Counts how often timers are restarted. The newest one fires only when the test says so.
    private sealed class Timeouts : TimeProvider, ITimer
    {
        private int _restarts;

        public Action Expire { get; private set; } = static () => { };

        public int Restarts => _restarts;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Expire = () => callback(state);
            return this;
        }

        public bool Change(TimeSpan dueTime, TimeSpan period) => Interlocked.Increment(ref _restarts) > 0;

        public void Dispose()
        {
        }

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
