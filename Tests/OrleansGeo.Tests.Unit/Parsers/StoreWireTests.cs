using System.Runtime.ExceptionServices;
using OrleansGeo.Wire;

namespace OrleansGeo.Tests.Unit.Parsers;

/// <summary>Tests changed requests to a store in another process, and changed answers. See <see cref="ParserProperty"/>.</summary>
public sealed class StoreWireTests
{
    [ThreadStatic]
    private static Exception? s_thrown;

    [Fact]
    public void A_changed_request_is_rejected_or_decoded() => ParserProperty.Holds(
        "store request",
        prng => StoreSamples.Request(StoreSamples.Operations[prng.Below(StoreSamples.Operations.Count)], prng).Bytes,
        Rewrite);

    [Fact]
    [Long]
    public void A_changed_answer_is_rejected_or_decoded()
    {
        // The store converts every exception into its own error, so the test records the last exception.
        AppDomain.CurrentDomain.FirstChanceException += Note;
        try
        {
            foreach (var operation in StoreSamples.Operations)
            {
                var request = StoreSamples.Request(operation, new(1));
                ParserProperty.Holds(
                    $"answer of {operation.Name}",
                    prng => StoreSamples.Answer(AnyStore.Make(prng), request),
                    answer => Rewrite(answer, request));
            }
        }
        finally
        {
            AppDomain.CurrentDomain.FirstChanceException -= Note;
        }
    }

    [Theory]
    [InlineData(2, true)]
    [InlineData(3, false)]
    public async Task An_option_of_a_later_version_is_skipped_when_its_tag_is_even_and_refused_when_it_is_odd(ulong tag, bool isRead)
    {
        var old = StoreSamples.Request(typeof(IGeoStore).GetMethod(nameof(IGeoStore.ListNodesAsync))!, new(1));
        var tags = new CodecWriter();
        tags.WriteUInt64(1);
        tags.WriteUInt64(tag);
        tags.WriteBytes([7, 7, 7]);

        // Listing nodes has no content, so the tags are at the end of the request.
        byte[] request = [2, .. old.Bytes[1..], .. tags.ToArray()];
        var store = AnyStore.Make(new(1));
        if (!isRead)
        {
            await Assert.ThrowsAsync<CodecException>(() => StoreWire.AnswerAsync(store, old.Area, request, CancellationToken.None));
            return;
        }

        var answer = await StoreWire.AnswerAsync(store, old.Area, request, CancellationToken.None);
        Assert.Equal(2, answer[0]);
        IGeoStore caller = new RecordingStore { Answer = answer };
        var read = await caller.ListNodesAsync(new(TimeSpan.FromSeconds(1)), CancellationToken.None);
        Assert.NotEqual("region-unavailable", read.Error?.Code);
    }

    [Fact]
    public void Without_an_answer_the_outcome_of_every_change_is_unknown()
    {
        var unknown = StoreSamples.Operations.Where(static operation =>
            StoreSamples.ErrorWithoutAnswer(operation, new(1)).Kind == GeoErrorKind.OutcomeUnknown);
        Assert.Equal(
            [
                "AddCheck", "AddForeignKey", "AlterTable", "BackUp", "ChangeDatabase", "ChangeNode", "ChangeRestartPermit",
                "ChangeTable", "CopyTable", "CreateDatabase", "CreateTable",
                "DeleteBackup", "DeleteRows", "DropBackupSchedule", "DropDatabase", "DropTable", "ForbidNull", "ImportRows",
                "MoveTable", "PurgeTable",
                "RestoreBackup", "SetBackupSchedule", "SetExpiry", "SetSqlType", "SplitRange", "SteerOperation", "Transact",
                "TransferLeader", "UndropTable", "ValidateForeignKey", "VerifyBackup", "WorkOnIndex", "WriteRow", "WriteRows",
            ],
            unknown.Select(static operation => operation.Name[..^"Async".Length]));
    }

    private static void Note(object? sender, FirstChanceExceptionEventArgs thrown) => s_thrown = thrown.Exception;

    private static byte[] Rewrite(byte[] answer, (StoreArea Area, byte[] Bytes) request)
    {
        s_thrown = null;
        var written = StoreSamples.Answer(new RecordingStore { Answer = answer }, request);
        return s_thrown is { } reason ? throw reason : written;
    }

    // Executes the request on a store that forwards it, which encodes it again.
    private static byte[] Rewrite(byte[] request)
    {
        CodecException? refusal = null;
        foreach (var area in Enum.GetValues<StoreArea>())
        {
            var store = new RecordingStore();
            try
            {
                _ = StoreWire.AnswerAsync(store, area, request, CancellationToken.None);
                return store.Last!;
            }
            catch (CodecException other)
            {
                refusal = other;
            }
        }

        throw refusal!;
    }
}
