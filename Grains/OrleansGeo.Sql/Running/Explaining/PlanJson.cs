using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Planning.Explaining;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Running;

/// <summary>Writes the result of <c>EXPLAIN (FORMAT JSON)</c>. Its frame and the style of its names are those of PostgreSQL.</summary>
internal static class PlanJson
{
    // The result is no part of a page, and conditions have many quotes and angle brackets.
    private static readonly JsonWriterOptions s_options =
        new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping, MaxDepth = int.MaxValue };

    /// <summary>Returns the text for the steps of a statement and its subqueries.</summary>
    public static string Write(IReadOnlyList<PlanStep> roots, PredictedCost cost, EvaluationContext context)
    {
        var bytes = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(bytes, s_options))
        {
            json.WriteStartArray();
            json.WriteStartObject();
            json.WritePropertyName("Plan");
            WriteStep(json, roots[0], context);
            WriteSteps(json, "Subqueries", [.. roots.Skip(1)], context);
            WriteCost(json, cost);
            json.WriteEndObject();
            json.WriteEndArray();
        }

        return Encoding.UTF8.GetString(bytes.WrittenSpan);
    }

    private static void WriteSteps(Utf8JsonWriter json, string name, ImmutableArray<PlanStep> steps, EvaluationContext context)
    {
        json.WriteStartArray(name);
        foreach (var step in steps)
        {
            WriteStep(json, step, context);
        }

        json.WriteEndArray();
    }

    private static void WriteStep(Utf8JsonWriter json, PlanStep step, EvaluationContext context)
    {
        PlanTraversal.CheckStack();
        json.WriteStartObject();
        json.WriteString("Node Type", step.Title);
        WriteFigures(json, step.Figures);
        if (step.Node is ScanNode scan)
        {
            WritePlace(json, StoreCatalog.InfoOf(scan.Table), ScanRegions.Of(scan, context));
            json.WriteString("Index Name", scan.Access.Index?.Name);
            json.WriteBoolean("Full Scan", PlanPrinter.ReadsAllRows(scan));
        }
        else if (step.Node is InsertNode insert)
        {
            WritePlace(json, StoreCatalog.InfoOf(insert.Table), ScanRegions.Of(insert, context));
        }

        json.WriteStartObject("Details");
        foreach (var (label, value) in step.Details.Where(static detail => detail.Label is not null))
        {
            json.WriteString(label!, value);
        }

        json.WriteEndObject();
        WriteSteps(json, "Plans", step.Inputs, context);
        json.WriteEndObject();
    }

    private static void WriteFigures(Utf8JsonWriter json, StepFigures figures)
    {
        if (figures.EstimatedRows is { } estimated)
        {
            json.WriteNumber("Plan Rows", Math.Round(estimated));
        }

        if (figures.Measured is { } measured)
        {
            json.WriteNumber("Actual Rows", measured.Rows);
            json.WriteNumber("Runs", measured.Runs);
            json.WriteNumber("Rows Read", measured.Work.RowsRead);
            json.WriteNumber("Actual Round Trips", measured.Work.RoundTrips);
            json.WriteNumber("Spilled Bytes", measured.SpilledBytes);
            WriteMs(json, "Actual Total Time", figures.ShowsTime ? measured.Work.Ms : null);
        }
    }

    private static void WritePlace(Utf8JsonWriter json, TableDescriptor table, TablePartition[] partitions)
    {
        var locality = table.Spec.Locality;
        json.WriteString("Relation Name", table.Spec.Name);
        json.WriteString(
            "Locality", locality switch { TableLocality.Global => "global", TableLocality.Regional => "regional", _ => "regional-by-row" });
        json.WriteStartArray("Regions");
        foreach (var region in locality is TableLocality.Global ? [] : partitions.Select(static one => one.Region).Distinct())
        {
            json.WriteStringValue(region);
        }

        json.WriteEndArray();
    }

    private static void WriteCost(Utf8JsonWriter json, PredictedCost cost)
    {
        json.WriteString("Executed In", cost.Region);
        json.WriteNumber("Round Trips", cost.RoundTrips);
        WriteMs(json, "Round Trip Time", cost.Ms);
        json.WriteBoolean("More For Each Batch", cost.GrowsWithRows);
        json.WriteBoolean("Fewer For Local Rows", cost.MayBeLower);
        json.WriteBoolean("Stale", cost.IsStale);
        json.WriteStartArray("Trips");
        foreach (var trip in cost.Steps.Where(static step => step.RoundTrips > 0))
        {
            json.WriteStartObject();
            json.WriteString("Purpose", trip.What);
            json.WriteString("From", trip.From);
            json.WriteString("To", trip.To);
            WriteMs(json, "Time", trip.Ms);
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    private static void WriteMs(Utf8JsonWriter json, string name, double? ms)
    {
        if (ms is { } known)
        {
            json.WriteNumber(name, Math.Round(known, 1));
        }
    }
}
