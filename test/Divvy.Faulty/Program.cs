// An application with faults that would end a test host. ThrowingCodeTests and DeadlyRecordTests run it.
using Divvy.Faulty;

await (args[0] is "consume" ? DeadlyProcessor.RunAsync(args[1..]) : ThrowingApplication.RunAsync(args[0], args[1..]));
