using Spectre.Console;

namespace OrleansGeo.Demo;

/// <summary>Writes to the user: tables and progress bars on a terminal, plain lines otherwise.</summary>
public abstract class DemoOutput
{
    /// <summary>Returns the output that fits standard output.</summary>
    public static DemoOutput ForConsole() => Console.IsOutputRedirected ? new Plain(Console.Out) : new Terminal();

    /// <summary>Returns an output that writes plain lines.</summary>
    public static DemoOutput ForWriter(TextWriter writer) => new Plain(writer);

    /// <summary>Prints a line.</summary>
    public abstract void Line(string text = "");

    /// <summary>Prints a table.</summary>
    public abstract void Table(IReadOnlyList<string> columns, IEnumerable<IReadOnlyList<string>> rows);

    /// <summary>Shows the progress of some work. The work reports each further amount that is done.</summary>
    public abstract Task ProgressAsync(string title, int total, Func<Action<int>, Task> work);

    private sealed class Plain(TextWriter writer) : DemoOutput
    {
        private readonly Lock _lock = new();

        public override void Line(string text = "")
        {
            lock (_lock)
            {
                writer.WriteLine(text);
                writer.Flush();
            }
        }

        public override void Table(IReadOnlyList<string> columns, IEnumerable<IReadOnlyList<string>> rows)
        {
            var all = new List<IReadOnlyList<string>> { columns };
            all.AddRange(rows);
            var widths = columns.Select((_, i) => all.Max(row => row[i].Length)).ToArray();
            foreach (var row in all)
            {
                Line("  " + string.Join("  ", row.Select((cell, i) => cell.PadRight(widths[i]))).TrimEnd());
            }
        }

        public override async Task ProgressAsync(string title, int total, Func<Action<int>, Task> work)
        {
            var (done, told) = (0, 0);
            await work(more =>
            {
                lock (_lock)
                {
                    done += more;
                    var tenth = total == 0 ? 10 : done * 10 / total;
                    if (tenth > told)
                    {
                        told = tenth;
                        Line($"  {title}: {done} of {total}");
                    }
                }
            });
        }
    }

    private sealed class Terminal : DemoOutput
    {
        // Not wrapped by Spectre.Console: commands to paste must stay on one line.
        public override void Line(string text = "") => Console.Out.WriteLine(text);

        public override void Table(IReadOnlyList<string> columns, IEnumerable<IReadOnlyList<string>> rows)
        {
            var table = new Table().Border(TableBorder.Rounded);
            table.AddColumns([.. columns.Select(static column => new TableColumn(Markup.Escape(column)).NoWrap())]);
            foreach (var row in rows)
            {
                table.AddRow([.. row.Select(Markup.Escape)]);
            }

            AnsiConsole.Write(table);
        }

        public override Task ProgressAsync(string title, int total, Func<Action<int>, Task> work) =>
            AnsiConsole.Progress()
                .Columns(new TaskDescriptionColumn(), new ProgressBarColumn(), new PercentageColumn(), new ElapsedTimeColumn())
                .StartAsync(async progress =>
                {
                    var task = progress.AddTask(Markup.Escape(title), maxValue: total);
                    await work(more => task.Increment(more));
                });
    }
}
