using System.Buffers.Text;
using OrleansGeo.Requests;

namespace OrleansGeo.Schema.Verification;

/// <summary>
/// Compares replicas on request, without pauses, in the order of the keys. After half of its time a request answers with what it has, and
/// with the position from which the next one continues, through any node.
/// </summary>
internal sealed class VerificationRequests(GatewayServices core, CatalogReader catalog, KnownDifferences known)
{
    // Small ranges would otherwise take two round trips each.
    private const int ParallelRanges = 4;

    private static readonly RecordFormat<VersionPosition> s_token = new(
        "a position",
        static (writer, position) =>
        {
            writer.WriteKey(position.Key);
            writer.WriteTimestamp(position.Version);
        },
        static (ref reader) => new(reader.ReadKey(), reader.ReadTimestamp()));

    public async Task<GeoResult<ReplicaVerification>> RunAsync(RequestState scope, VerifyReplicas request)
    {
        // A node that has just joined knows no range yet, and would report that no replicas differ.
        if (core.View.IsEmpty && await core.RefreshSystemAsync(scope) is { } late)
        {
            return scope.Fail<ReplicaVerification>(late);
        }

        if (Decode(request.Resume) is not { } from)
        {
            return scope.Fail<ReplicaVerification>(new(
                GeoErrorKind.Invalid, "bad-page", "the token is not the value of next in an earlier verification", "resume"));
        }

        TableDescriptor? table = null;
        if (request.Table is { } name)
        {
            var (record, error) = await catalog.TableToDescribeAsync(scope, name, ReadBound.Strong);
            if (record is null)
            {
                return scope.Fail<ReplicaVerification>(error!);
            }

            table = record.Info;
        }

        RangeComparison[] comparisons =
        [
            .. core.Router.All(core.View)
                .Where(range => range.Span.End > from.Key && (table is null || table.HomeOf(range.PartitionId) is not null))
                .OrderBy(static range => range.Span.Start)
                .Select(range => new RangeComparison(
                    core, known, range, range.Span.Start > from.Key ? VersionPosition.Before(range.Span.Start) : from)),
        ];
        return await CompareAsync(scope, comparisons);
    }

    private async Task<GeoResult<ReplicaVerification>> CompareAsync(RequestState scope, RangeComparison[] comparisons)
    {
        var (began, spare, done) = (comparisons.FirstOrDefault()?.Position, scope.Remaining / 2, 0);
        while (done < comparisons.Length && scope.Remaining > spare && !scope.IsOver)
        {
            await Task.WhenAll(comparisons.Skip(done).Take(ParallelRanges).Where(static range => !range.IsDone)
                .Select(range => range.StepAsync(scope)));
            while (done < comparisons.Length && comparisons[done].IsDone)
            {
                done++;
            }
        }

        var next = done < comparisons.Length ? comparisons[done].Position : (VersionPosition?)null;
        if (next is not null && next == began)
        {
            return scope.Fail<ReplicaVerification>(GatewayServices.Deadline("no replicas were compared in time; allow more time"));
        }

        // The next request repeats the ranges after the first incomplete one.
        var reported = comparisons.Take(done + 1).ToList();
        return scope.Ok(new ReplicaVerification(
            done, reported.Sum(static range => range.Bytes), [.. reported.SelectMany(static range => range.Findings)],
            next is { } position ? Base64Url.EncodeToString(s_token.Encode(position)) : null));
    }

    private static VersionPosition? Decode(string? token)
    {
        try
        {
            return token is null ? VersionPosition.Before(Key.Min) : s_token.Decode(Base64Url.DecodeFromChars(token));
        }
        catch (Exception unreadable) when (unreadable is FormatException or CodecException)
        {
            return null;
        }
    }
}
